/**
 * Scheduled requests of a cluster whose primary and server are killed while they run, and whose clocks jump by minutes and
 * by years. A new primary looks at its schedules at once, so that a jump and a takeover make runs due at that moment.
 */
import { mkdirSync, readFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { afterEach, expect, test } from "vitest";
import { WallClocks } from "../chaos/wall-clocks.ts";
import { describeWith } from "../faults/requirement.ts";
import { until } from "../until.ts";
import { Nodes, ON_LOOPBACK } from "./nodes.ts";

const SERVER = join(import.meta.dirname, "..", "host", "program", "scheduled-server.js");
const PATHS = Array.from({ length: 12 }, (_, number) => `/nightly?ms=${number * 50}`);
const MINUTE_S = 60;
const YEAR_S = 365 * 24 * 60 * MINUTE_S;
/** Ahead of real time, in the order in which the clocks show it. Each one makes minutes due that were not there before. */
const OFFSETS_S = [
  ...[1, 2, 3, 4, 5, 6].map((minutes) => minutes * MINUTE_S),
  5 * YEAR_S,
  5 * YEAR_S + 2 * MINUTE_S,
  -3 * YEAR_S,
  20 * MINUTE_S,
];

let nodes: Nodes;
afterEach(({ task }) => nodes.end({ keep: task.result?.state === "fail" }));

async function start(environment: Readonly<Record<string, string>>): Promise<void> {
  const schedules = PATHS.map((post) => `{ every: "* * * * *", post: "${post}" }`).join(", ");
  const command = JSON.stringify(`echo $$ > $DATA/../server.pid; exec node ${SERVER}`);
  const pools = `pools: [{ id: main, run: ${command}, data: ./runs, schedules: [${schedules}] }]`;
  const extra = `health: { stable: 0, damp: 0 }\nclock: { offset: 1h }\n${pools}`;
  const placement = { ...ON_LOOPBACK, environment: () => environment };
  nodes = await Nodes.make({ hosts: 3, proxies: 1, extra, placement });
  mkdirSync(join(nodes.folder, "runs"));
  nodes.startAll();
  await nodes.served();
}

/** The name of each run, as often as it has taken effect. */
const effects = async (): Promise<readonly string[]> =>
  ((await (await fetch(`${nodes.url()}/runs`)).json()) as readonly { readonly name: string }[]).map(({ name }) => name);

const minutesIn = (names: readonly string[]): readonly string[] => [
  ...new Set(names.map((name) => name.split(" ")[1] ?? "")),
];

describeWith(["faketime"], "while clocks jump", () => {
  test("each planned run takes effect once, whatever is killed", async () => {
    const clocks = new WallClocks();
    const environment = clocks.environment("all");
    const command = async <Result>(...args: string[]): Promise<Result> =>
      JSON.parse(await nodes.commandIn(environment, ...args, "--json")) as Result;
    const killHost = async (): Promise<void> => {
      const primary = await nodes.served();
      await nodes.signal(primary, "SIGKILL");
      await until(async () => ![null, primary].includes(await nodes.primary()));
      nodes.start(primary);
    };
    const killServer = (): Promise<void> => {
      process.kill(Number(readFileSync(join(nodes.folder, "server.pid"), "utf8")), "SIGKILL");
      return Promise.resolve();
    };
    const switchOver = async (): Promise<void> => {
      // The host that was killed has to be back, and all nodes have to see the new time.
      await until(async () => (await command("switchover", "--dry-run").catch(() => null)) !== null);
      await command("switchover");
    };
    const unknown: string[] = [];
    const disturbances = [killServer, killHost, switchOver];
    try {
      await start(environment);
      for (const [round, offsetS] of OFFSETS_S.entries()) {
        const before = minutesIn(await effects());
        clocks.move("all", offsetS);
        await killHost();
        await until(async () => minutesIn(await effects()).some((minute) => !before.includes(minute)));
        await disturbances[round % disturbances.length]?.();
      }
      type Counts = Readonly<Record<"later" | "waiting" | "running", number>> & { readonly name: string };
      const isOver = ({ later, waiting, running }: Counts): boolean => later + waiting + running === 0;
      let jobs: readonly Counts[] = [];
      await until(async () => ({ jobs } = await command<{ jobs: readonly Counts[] }>("jobs")).jobs.every(isOver));
      // On a busy machine a request may take so long that nobody knows whether it has written.
      for (const { name } of jobs) {
        type List = { readonly jobs: readonly { readonly id: string; readonly error: string }[] };
        const list = await command<List>("jobs", "--list", name);
        unknown.push(...list.jobs.filter(({ error }) => error.includes("may have written")).map(({ id }) => id));
      }
    } finally {
      clocks.remove();
    }
    // All schedules are planned in one commit, so that a minute has either all of them or none.
    const found = await effects();
    const planned = minutesIn(found).flatMap((minute) => PATHS.map((path) => `${path} ${minute}`));
    const known = (names: readonly string[]): readonly string[] =>
      names.filter((name) => !unknown.includes(name)).toSorted();
    expect(known(found)).toEqual(known(planned));
    expect(new Set(found).size).toBe(found.length);
  });
});

test("the header of scheduled requests reaches the server from no client, however its name is written", async () => {
  await start({});
  const names = [
    "Hotspare-Schedule",
    "HOTSPARE_SCHEDULE",
    "hotspare_schedule",
    "hotspare.Schedule",
    "Hotspare_schedule",
  ];
  const ask = async (port: number | undefined, more: string): Promise<string> => {
    const socket = connect(port ?? 0, "127.0.0.1");
    const lines = [
      "GET /headers HTTP/1.1",
      "Host: a",
      "X-Seen: yes",
      "Hotspare-Pool: main",
      ...names.map((name) => `${name}: x`),
    ];
    socket.write(`${lines.join("\r\n")}\r\n${more}\r\n`);
    return (await text(socket)).toLowerCase();
  };
  const ports = [nodes.proxies.get("proxy-1")?.listen, nodes.hosts.get(await nodes.served())?.listen];
  for (const port of ports)
    for (const more of ["Connection: close\r\n", "Connection: Upgrade\r\nUpgrade: websocket\r\n"]) {
      const answer = await ask(port, more);
      expect(answer).toContain('"x-seen":"yes"');
      expect(answer).not.toMatch(/hotspare.schedule/);
    }
});
