/** The options of a proxy: its configuration, and everything from outside. */
import type { MemberState } from "../shared/vault/members/member-states.ts";
import type { Logger } from "pino";
import type { Registry } from "prom-client";
import type { Clock } from "../shared/clock.ts";
import type { Config } from "../shared/config/settings/config.ts";
import type { NodeId } from "../shared/ids.ts";
import type { Random } from "../shared/random.ts";
import type { Decisions } from "../shared/formats/revisions/decisions.ts";
import type { NodeSockets } from "../shared/net/sockets.ts";
import type { CertificateConcern } from "../shared/wire/message-fields.ts";
import type { AddressParts } from "./addresses/address-parts.ts";
import type { CertificateParts } from "./certificates/certificate-keeper.ts";
import type { AdminActions } from "./admin/admin.ts";
import type { NotifierNetwork } from "./notify/notifier.ts";
import type { OpenMessages } from "./nodes/gossip-listener.ts";
import type { OpenSpoolFile } from "./relay/upstream/spool-file.ts";
import type { Predecessor } from "./successor/predecessor.ts";
import type { TrafficMaker } from "./relay/data-plane.ts";
import type { Transport, TransportParts } from "./nodes/transport.ts";

export interface ProxyOptions {
  readonly config: Config;
  readonly id: NodeId;
  readonly clock: Clock;
  readonly random: Random;
  readonly sockets: NodeSockets;
  readonly log: Logger;
  readonly connect: (parts: TransportParts) => Transport;
  /** Lets people operate the cluster from the page. Absent or `null`: the page only shows it. */
  readonly actions?: AdminActions | null;
  /** Receives the messages of other proxies. */
  readonly openMessages: OpenMessages;
  /** For floating addresses. Absent: this proxy never holds one. */
  readonly addresses?: AddressParts;
  /** For certificates from an authority. Absent: they are files, or there are none. */
  readonly certificateParts?: CertificateParts;
  /** Reaches people when something needs them. Absent: this proxy tells nobody. */
  readonly people?: NotifierNetwork;
  /** The process with the same id that this one replaces. Absent: there is none. */
  readonly predecessor?: Pick<Predecessor, "withdraw" | "addresses" | "ended">;
  /** Returns the ids of the accepted keys; the first one signs. */
  readonly keyIds: () => readonly string[];
  /** Returns what is wrong with its certificates. Default: nothing. */
  readonly certificates?: () => CertificateConcern[];
  /** Creates the part that carries requests. Default: in the proxy's own process. */
  readonly traffic?: TrafficMaker;
  /** Called whenever this proxy learns new operators' decisions. Optional. */
  readonly onDecided?: (decisions: Decisions) => void;
  /** Opens a temporary file for a large request body. Default: bodies stay in memory. */
  readonly openSpoolFile?: OpenSpoolFile;
  /** Where its events outlive the process. Absent: nowhere. */
  readonly eventFile?: string;
  /** How many files and connections this process may have open; absent: plenty. */
  readonly openFiles?: number;
  /** What else its metrics: of the process, and of its certificates. */
  readonly registers?: readonly Registry[];
  /** Returns the members of the vault. Default: it has none. */
  readonly members?: () => readonly MemberState[];
}
