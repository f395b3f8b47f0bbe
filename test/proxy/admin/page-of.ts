/** The page of a proxy that by default has seen no events, and offers no operations. */
import { UNDER_SYSTEMD } from "../../../proxy/status/findings/judged-view.ts";
import { overviewPage, type PageParts } from "../../../proxy/admin/page/overview-page.ts";
import type { ProxyStatus } from "../../../proxy/status/proxy-status.ts";

export const pageOf = (status: ProxyStatus, actions: string | null = null, events: PageParts["events"] = []): string =>
  overviewPage({
    status,
    events,
    operations: [],
    day: [],
    nowMs: 0,
    pages: [],
    startCommand: UNDER_SYSTEMD.startCommand,
    actions,
  });
