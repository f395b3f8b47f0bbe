/** Each page in each state, and how a browser gets it without a server. */
import type { Page } from "playwright-core";
import { ACTIONS_PATH } from "../../deploy/admin/person.ts";
import { answerPage } from "../../proxy/admin/page/answer-page.ts";
import { UNDER_SYSTEMD } from "../../proxy/status/findings/judged-view.ts";
import { FORMS } from "./forms.ts";
import { DAY, EVENTS, NOW_MS } from "./past.ts";
import { SCREENS } from "./screens.ts";

const RECEIPT = "receipt";
export const VIEWS: readonly string[] = [...Object.keys(SCREENS), ...Object.keys(FORMS), RECEIPT];

/** @param edit changes the source of each page. */
export async function openView(page: Page, view: string, edit = (text: string): string => text): Promise<void> {
  await page.context().unrouteAll();
  await page.context().route("**", async (route) => {
    const { pathname } = new URL(route.request().url());
    const reply = await answerPage(pathname, {
      status: (SCREENS[view] ?? SCREENS["well"]!)(),
      events: EVENTS,
      operations: [],
      day: DAY,
      nowMs: NOW_MS,
      pages: [],
      startCommand: UNDER_SYSTEMD.startCommand,
      actions: ACTIONS_PATH,
    });
    if (reply === null) return await route.fulfill({ status: 404 });
    const text = (pathname === "/" ? FORMS[view]?.() : undefined) ?? reply.text;
    await route.fulfill({ contentType: reply.type, body: reply.type.includes("html") ? edit(text) : text });
  });
  await page.goto(`http://page.test/${view === RECEIPT ? "hotspare/takeover/2" : ""}`);
}

/** Gives each cluster, node, pool and job of the views a name of 62 letters, in which no line can break. */
export const withLongNames = (text: string): string =>
  text.replaceAll(/\b(?:host-[a-d]|proxy-\d|pool-\d+|shop|invoice|kim|(?<=[ >])main(?=[ .,<]))\b/g, (name) =>
    name.replace("-", "").padEnd(62, "long"),
  );
