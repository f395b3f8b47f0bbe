/**
 * Lets people who have signed in operate the cluster from a proxy's page, and programs through the admin API. Both reach
 * the same operations, and each operation runs on when its client goes away.
 */
import type { PastOperation } from "../../proxy/admin/page/happenings.ts";
import type { DueDrill } from "../../proxy/drills/drill-timer.ts";
import { loadConfig } from "../../shared/config/load-config.ts";
import { readSecret } from "../../shared/config/read-secret.ts";
import type { Config } from "../../shared/config/settings/config.ts";
import type { EndedDrill } from "../../shared/formats/drills/drill.ts";
import { KeyRing } from "../../shared/signature/key-ring.ts";
import type { NodeRequest, Reply } from "../../shared/wire/transport/node-server.ts";
import type { ClusterClient } from "../cli/cluster/cluster-client.ts";
import type { Order } from "../cli/cluster/operation.ts";
import { openCommandNetworks } from "../cli/cluster/command-networks.ts";
import { withClient } from "../cli/cluster/with-client.ts";
import { scheduledDrill } from "../cli/drill/drill.ts";
import type { ReadEvents } from "../cli/events/cluster-event.ts";
import { collectEvents } from "../cli/events/collect-events.ts";
import type { CommandContext } from "../cli/terminal/command.ts";
import { answerApi, API_PATH } from "./api.ts";
import type { ShownJobs } from "./jobs-page.ts";
import { checkFields, readOptions, shownPlan, type Fields, type PageOperation, type ShownPlan } from "./operation.ts";
import { operationAt } from "./operations.ts";
import { answerPerson } from "./person.ts";
import { Runs, type Run } from "./runs.ts";
import { SharedLook } from "./shared-look.ts";
import { refuseStranger } from "./sign-in.ts";

export interface ActionsOptions {
  /** Path of the configuration. */
  readonly config: string;
  readonly context: CommandContext;
}

/** An operation as somebody asked for it. */
export interface Asked {
  readonly path: string;
  readonly operation: PageOperation;
  readonly fields: Fields;
  /** The person, for the audit. */
  readonly by: string;
}

/** What both ways share. */
export interface Desk {
  readonly config: Config;
  readonly keys: KeyRing;
  readonly runs: Runs;
  /** For the page of jobs. */
  readonly jobs: SharedLook<ShownJobs>;
  readonly nowMs: number;
  /** Asks the cluster for something that this proxy does not know. */
  look<T>(by: string, question: (client: ClusterClient) => Promise<T>): Promise<T>;
  /** Everything that has happened, from all sources that answer. */
  events(by: string): Promise<ReadEvents>;
  /** @throws {HotspareError} if the operation is not possible. */
  plan(asked: Asked): Promise<ShownPlan>;
  /** Starts the operation, or finds the run that the same key has started. */
  start(asked: Asked, key: string | null): Run;
}

/** Of each source. */
const EVENTS = 2000;

export class Actions {
  readonly #options: ActionsOptions;
  readonly #runs: Runs;
  readonly #jobs: SharedLook<ShownJobs>;
  #valid: Pick<Desk, "config" | "keys"> | null = null;

  constructor(options: ActionsOptions) {
    this.#options = options;
    this.#runs = new Runs(options.context);
    this.#jobs = new SharedLook(options.context.clock);
  }

  past(): readonly PastOperation[] {
    return this.#runs.all.map(({ operation, by, reason, startedMs, end }) => ({
      atMs: startedMs,
      by,
      title: operationAt(operation)?.title ?? operation,
      reason,
      state: end?.type ?? "running",
      text: end === null ? "" : end.type === "done" ? end.outcome.text : end.error.message,
    }));
  }

  /** `null`: the sender may look at the cluster from another machine. */
  async refuse(request: NodeRequest): Promise<Reply | null> {
    return refuseStranger(request, this.#desk());
  }

  /** `null`: there is nothing at this path. */
  async answer(request: NodeRequest): Promise<Reply | null> {
    const desk = this.#desk();
    return request.path.startsWith(API_PATH) ? await answerApi(request, desk) : await answerPerson(request, desk);
  }

  /** Makes a drill of the schedule in the name of this proxy, as `scheduledDrill` does. */
  async drill(proxy: string, due: DueDrill): Promise<EndedDrill | null> {
    const context = this.#contextOf(proxy, () => undefined);
    return await withClient(this.#desk().config, context, async (client) =>
      scheduledDrill({ client, snapshot: await client.snapshot(), subject: "", options: { reason: "" }, context }, due),
    );
  }

  #desk(): Desk {
    const { context } = this.#options;
    const { config, keys } = (this.#valid = this.#read());
    return {
      config,
      keys,
      runs: this.#runs,
      jobs: this.#jobs,
      nowMs: context.clock.wallMs(),
      look: async (by, question) =>
        await withClient(
          config,
          this.#contextOf(by, () => undefined),
          question,
        ),
      events: async (by) => {
        const own = this.#contextOf(by, () => undefined);
        const { sockets } = await openCommandNetworks(config, ["admin"], own);
        return await collectEvents(config, { limit: EVENTS, admin: sockets.admin }, own);
      },
      plan: async (asked) => {
        const { path, operation, fields } = asked;
        checkFields(operation, fields, { dryRun: true });
        const plan = await this.#withOrder(
          config,
          asked,
          () => undefined,
          (order) => operation.plan(order),
        );
        return shownPlan(path, operation, fields, plan);
      },
      start: (asked, key) => {
        const { path, operation, fields, by } = asked;
        checkFields(operation, fields, { dryRun: false });
        const content = JSON.stringify([...fields].toSorted(([a], [b]) => (a < b ? -1 : 1)));
        return this.#runs.start({ operation: path, by, reason: fields.get("reason") ?? "", key, content }, (onStep) =>
          this.#withOrder(config, asked, onStep, (order) => operation.run(order)),
        );
      },
    };
  }

  /**
   * Reads the configuration and the secret again for each request, because both can change while the proxy runs. While
   * somebody edits them, the last valid ones hold.
   */
  #read(): Pick<Desk, "config" | "keys"> {
    const { config: file, context } = this.#options;
    try {
      const config = loadConfig(file, context.env);
      return { config, keys: new KeyRing(readSecret(config.secret, context.env), context.clock) };
    } catch (error) {
      if (this.#valid === null) throw error;
      return this.#valid;
    }
  }

  async #withOrder<T>(
    config: Config,
    { operation, fields, by }: Asked,
    onStep: (text: string) => void,
    work: (order: Order) => Promise<T>,
  ): Promise<T> {
    const context = this.#contextOf(by, onStep);
    return await withClient(config, context, async (client) =>
      work({ client, snapshot: await client.snapshot(), ...readOptions(operation, fields), context }),
    );
  }

  /** As that of a command without a terminal, whose steps and warnings go to the run. */
  #contextOf(by: string, onStep: (text: string) => void): CommandContext {
    const { context } = this.#options;
    const env = { ...context.env, HOTSPARE_OPERATOR: by };
    return { ...context, env, onStep, warn: onStep, print: onStep, screen: null, ask: null, keyboard: null };
  }
}
