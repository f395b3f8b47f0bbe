/** The sentence at the top of the page, for each kind of trouble, from the core's own state. */
import { describe, expect, test } from "vitest";
import { AS_IF_CUT_OFF } from "../../../proxy/status/address-status.ts";
import { parseNodeId } from "../../../shared/ids.ts";
import { noticesOf } from "../../../proxy/notify/notices-of.ts";
import { findings } from "../../../proxy/status/findings/findings.ts";
import { asSeen, UNDER_SYSTEMD } from "../../../proxy/status/findings/judged-view.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { SHUT_OUT } from "../../../shared/wire/eligibility.ts";
import { looksForTwinText } from "../../../shared/wire/vault-outage.ts";
import { A, B, C, fence, primary, report, RULES, type World } from "../core/world.ts";
import { followed } from "../../pictures/screens.ts";
import { statusOf } from "./status-of.ts";
import { pageOf } from "./page-of.ts";

const backupOf = (to: string, problem: string | null) => ({
  pool: "main",
  to,
  ageMs: 70_000,
  problem,
  proof: { ageMs: 7_300_000, tookMs: 180_000, problem: null },
  isLate: problem !== null,
});
const first = (world: World) => findings(statusOf(world))[0];

describe("the status page begins with", () => {
  test("the serving host, the next one, and that there is nothing to do", () => {
    const finding = first(followed());
    expect(finding).toMatchObject({ tone: "ok", headline: "host-a serves main.", steps: [] });
    expect(finding?.detail).toContain("host-b or host-c would take over");
    expect(pageOf(statusOf(followed()))).toContain("Nothing for you to do.");
  });

  test("a word on the notice of a server in place of that", () => {
    const status = statusOf(followed());
    const program = { state: "answers", notice: "a file was moved" } as const;
    expect(pageOf({ ...status, pools: status.pools.map((pool) => ({ ...pool, program })) })).toContain(
      "Read the remark",
    );
  });

  test("a word on schema entries that have not run in place of that", () => {
    const status = statusOf(followed());
    const pools = status.pools.map((pool) => ({
      ...pool,
      standbys: pool.standbys.map((standby) => ({ ...standby, entriesMs: 180_000 })),
    }));
    expect(pageOf({ ...status, pools })).toContain("New schema entries wait for a takeover of main");
  });

  test("a word on failed jobs in place of that, because they wait for a person", () => {
    const status = statusOf(followed());
    const counts = { later: 0, waiting: 0, running: 0, failed: 14, donePerMinute: 0, waitMs: 0 };
    const jobs = { ...counts, unclaimed: [], slow: [], paused: [] };
    const page = pageOf({ ...status, pools: status.pools.map((pool) => ({ ...pool, jobs })) });
    expect(page).toContain("Some jobs have failed");
    expect(page).not.toContain("Nothing for you to do.");
  });

  test("the work that the next host must do first, in place of a promise of one second", () => {
    const status = statusOf(followed());
    const detail = (more: object): string | undefined => {
      const pools = status.pools.map((pool) => ({
        ...pool,
        standbys: pool.standbys.map((one) => ({ ...one, ...more })),
      }));
      return findings({ ...status, pools })[0]?.detail;
    };
    expect(detail({})).toContain("within about a second");
    expect(detail({ entriesMs: 24_000 })).toContain("after about 24 s for new schema entries");
    expect(detail({ startMs: 200 })).toContain("within about a second");
    expect(detail({ startMs: 8000 })).toContain("after about 8 s for the start of the server");
    expect(detail({ lagMs: 60_000 })).toContain("after catching up with the journal");
  });

  test("the longer wait if one of two proxies fails with the primary", () => {
    const status = statusOf(followed());
    const detail = (count: number): string | undefined =>
      findings({ ...status, proxies: Array.from({ length: count }, () => status.proxies[0]!) })[0]?.detail;
    expect(detail(2)).toContain("within about a second, or some seconds if a proxy fails with it.");
    expect(detail(3)).toContain("within about a second.");
  });

  test.each([
    ["up", "The disk of host-c is full."],
    ["down", "host-c does not answer; everything is served."],
  ] as const)("room on the full disk of a host that is %s", (health, headline) => {
    const status = statusOf(followed());
    const alarms = ["main: HS_DATA_UNSUITABLE: the disk of /data/pools/main/1 is full. Make room there"];
    const hosts = status.hosts.map((host) => (host.id === C ? { ...host, health, alarms } : host));
    const [finding] = findings({ ...status, hosts });
    expect([finding?.headline, finding?.steps[0]?.order]).toEqual([headline, "Make room on host-c."]);
  });

  test("the way back to a failover, if the only host of a pool is gone", () => {
    const status = statusOf(followed());
    const alone = { host: "host-a", by: "an operator", reason: "", atMs: 0 };
    const pools = status.pools.map((pool) => ({ ...pool, state: "waiting", primary: null, alone }));
    const [finding] = findings({ ...status, pools });
    expect(finding?.steps.map(({ command }) => command)).toContain("hotspare pool add main");
    expect(finding?.lines?.[0]?.mend).toContain("hotspare pool add main");
  });

  test("room for a full vault, and a warning not to take it from the vault", () => {
    const status = statusOf(followed());
    const trouble = new HotspareError("HS_VAULT_FULL", { reason: "ENOSPC" }).message;
    const pools = status.pools.map((pool) => ({ ...pool, state: "vault-unavailable" as const, trouble }));
    expect(findings({ ...status, pools })[0]?.steps[0]?.because).toContain("Delete nothing in that folder");
  });

  test("the number of pools that would move, in place of a promise of one second", () => {
    const status = statusOf(followed());
    const pools = Array.from({ length: 93 }, (_, at) => ({ ...status.pools[0]!, id: `p${at}` }));
    expect(findings({ ...status, pools })[0]?.detail).toContain("would take over up to 93 pools, which may take half");
  });

  test("a rejected certificate, and not the pools that were taken out, of which it names a few", () => {
    const status = statusOf(followed());
    const certificates = [{ reason: "tls.control.cert: the certificate of CN=m expired on Monday", isRejected: true }];
    const hosts = status.hosts.map((host) => (host.id === B ? { ...host, certificates } : host));
    const lostPools = Array.from({ length: 32 }, (_, at) => `p${at}`);
    expect(findings({ ...status, hosts, lostPools }).map(({ headline }) => headline)).toEqual([
      "Nodes reject a certificate.",
      "The vault still holds the pools p0, p1, p2, p3, p4 and others, which no configuration names.",
    ]);
  });

  test("hosts with different code, in place of the promise that nothing is to do", () => {
    const differingCode = ["the hosts run different code for pool main: 11111111 (host-a); 22222222 (host-b)"];
    expect(findings({ ...statusOf(followed()), differingCode })).toMatchObject([
      { tone: "warn", headline: "The hosts have several versions of the application." },
    ]);
  });

  test("the data of a renamed pool, and not the takeover of the empty one", () => {
    const status = statusOf(followed());
    const pools = status.pools.map((pool) => ({ ...pool, state: "taking-over" as const }));
    const [finding] = findings({ ...status, pools, lostPools: ["old", "older"] });
    expect(finding?.headline).toBe("The vault still holds the pools old, older, which no configuration names.");
  });

  test("the firewall before a host that runs, and no advice to start it", () => {
    const status = statusOf(followed().dead(C));
    const hosts = status.hosts.map((host) => (host.id === C ? { ...host, reason: "data-unreachable" } : host));
    expect(findings({ ...status, hosts })[0]?.steps.map(({ order }) => order)).toEqual([
      "Let the proxies reach host-c.",
    ]);
  });

  test.each([
    [looksForTwinText("its data folder is new", C, 91_000), "Wait for host-c."],
    ["the bucket does not answer", "Let host-c reach the vault."],
  ])("no firewall before a host that has not opened its port for requests because %s", (reason, order) => {
    const world = followed();
    const waits = report(C, {}, { pools: [], probe: { ok: false, ageMs: 60_000, latencyMs: 0, reason } });
    for (let beat = 0; beat < 8; beat += 1) {
      world
        .after(250)
        .heard(A, primary(A, 1))
        .heard(B, report(B, { fence: fence(A, 1) }));
      world.tell({ type: "probeAnswered", host: C, sentMs: world.nowMs, report: waits }).dataFailed(C, "refused");
    }
    const shown = findings(statusOf(world));
    expect(shown.flatMap(({ steps }) => steps.map((one) => one.order))).toContain(order);
    expect(JSON.stringify(shown)).not.toContain("firewall");
    expect(shown.some(({ headline }) => headline.startsWith("host-c is starting"))).toBe(order.startsWith("Wait"));
  });

  test.each(["hung", "invalid", "refused"])(
    "an ended process only for a host that refuses connections: %s",
    (reason) => {
      const status = statusOf(followed().dead(C));
      const hosts = status.hosts.map((host) => (host.id === C ? { ...host, reason } : host));
      expect(JSON.stringify(findings({ ...status, hosts })).includes("has ended")).toBe(reason === "refused");
    },
  );

  test("the lost standby while everything is served, and how to start it", () => {
    const finding = first(followed().dead(C));
    expect(finding).toMatchObject({ tone: "warn", headline: "host-c does not answer; everything is served." });
    expect(finding?.steps[0]?.command).toBe("systemctl restart hotspare-host@host-c");
  });

  test("the standby that cannot write to the vault, with time and reason, as long as it reports", () => {
    const probe = { ok: false, ageMs: 5000, latencyMs: 1, reason: "EROFS: read-only" };
    const world = followed();
    world.after(100).heard(C, report(C, { fence: fence(A, 1) }, { probe }));
    const finding = findings(statusOf(world)).find(({ headline }) => headline === "host-c cannot write to the vault.");
    expect(finding?.detail).toMatch(/^it has not written to the vault since .*: EROFS: read-only\.$/);
    world.dead(C);
    const late = statusOf(world, world.nowMs + RULES.settings.reportFreshMs + 1);
    expect(late.hosts.map(({ vault }) => vault?.problem)).toEqual([null, null, null]);
  });

  test("the member of the vault whose disk is new, and the command that gives it a vote", () => {
    const member = (id: string, state: "votes" | "new") => ({
      id: id as typeof A,
      state,
      problem: null,
      freeBytes: null,
    });
    const members = [member("host-a", "votes"), member("host-b", "new"), member("host-c", "votes")];
    const [finding] = findings({ ...statusOf(followed()), members });
    expect(finding).toMatchObject({ tone: "warn", headline: "2 of 3 members of the vault vote." });
    expect(finding?.detail).toBe("host-b has a new, empty disk. If another one is lost, writes wait.");
    expect(finding?.steps[0]?.command).toBe("hotspare vault replace host-b");
  });

  test("an address at which clients reach nothing, before the warnings that the same dead machine causes", () => {
    const status = statusOf(followed());
    const members = [A, B, C].map((id) => ({
      id,
      state: id === A ? ("silent" as const) : ("votes" as const),
      problem: null,
      freeBytes: null,
    }));
    const addresses = [
      { ip: "10.0.0.100/32", on: null, pool: null, holder: null, problem: "the command failed", rival: null },
    ];
    const found = findings({ ...status, members, addresses, lostPools: ["old"] });
    expect(found.map(({ tone }) => tone)).toEqual(["bad", "warn", "warn"]);
    expect(found[0]?.headline).toBe("No proxy can move the address 10.0.0.100/32.");
    expect(found[0]?.detail).toContain("leads to the proxy that had it last, if any has had it");
  });

  test("the full disk of a member by its name, because the number of votes is right", () => {
    const members = [A, B, C].map((id) => ({
      id,
      state: "votes" as const,
      problem: null,
      freeBytes: id === A ? 4096 : null,
    }));
    const [finding] = findings({ ...statusOf(followed()), members });
    expect(finding).toMatchObject({ tone: "warn", headline: "The disk of host-a is nearly full." });
    expect(finding?.detail).toBe("If another one is lost, writes are refused.");
  });

  test("the backup that fails, and shows in a table how old each one is", () => {
    const [well, bad] = [backupOf("/mnt/a", null), backupOf("s3://shop/<b>", "HS_BACKUP_UNUSABLE")];
    const status = { ...statusOf(followed()), backups: [well, bad] };
    const [finding] = findings(status);
    expect(finding).toMatchObject({ tone: "warn", headline: "A backup of main is late." });
    expect(finding?.detail).toContain("in s3://shop/<b>: complete until 70 s ago");
    const page = pageOf(status);
    expect(page).toContain("s3://shop/&lt;b&gt;");
    expect(page).toContain("2 h ago, in 3 min");
    expect(pageOf(statusOf(followed()))).not.toContain("Backups");
  });

  test("the proxies that have another secret, and not that they are gone", () => {
    const status = statusOf(followed());
    const other = { ...(status.proxies[0] as (typeof status.proxies)[number]), health: "down", reason: "unknown key" };
    const named = (...ids: readonly string[]) => ids.map((id) => ({ ...other, id: id as typeof A }));
    const [one] = findings({ ...status, proxies: named("proxy-2") });
    expect(one?.headline).toMatch(/^proxy-2 rejects the messages of /);
    const [both] = findings({ ...status, proxies: named("proxy-2", "proxy-3") });
    expect(both?.detail).toMatch(/^unknown key\. The cause is probably on the machine of /);
  });

  test("two silent members of the vault, with a command that starts one", () => {
    const silent = (id: string) => ({
      id: id as typeof A,
      state: "silent" as const,
      problem: "refused",
      freeBytes: null,
    });
    const votes = { id: A, state: "votes" as const, problem: null, freeBytes: null };
    const [finding] = findings({ ...statusOf(followed()), members: [votes, silent("host-b"), silent("host-c")] });
    expect(finding?.steps[0]?.command).toBe("hotspare member --id host-b");
  });

  test("the machine of this proxy as the cause if most members of the vault do not talk to it", () => {
    const problem = "unknown key. Check that all nodes have the same secret";
    const members = [A, B, C].map((id) => ({ id, state: "silent" as const, problem, freeBytes: null }));
    const [finding] = findings({ ...statusOf(followed()), members });
    expect(finding?.headline).toMatch(/^3 of 3 members of the vault do not talk to the machine of proxy-\d\.$/);
    expect(finding?.steps[0]?.order).toMatch(/^Repair the machine of proxy-\d\.$/);
  });

  test("a warning that no host could take over", () => {
    const finding = first(followed().dead(B).dead(C));
    expect(finding).toMatchObject({ tone: "warn", headline: "main is served, but no other host could take over." });
  });

  test("where to read why a host has ended, because a new start does not help an application with a mistake", () => {
    expect(JSON.stringify(first(followed().dead(B).dead(C))?.steps)).toContain("Its log says why");
  });

  test.each(["this", "another"])("an alarm that %s proxy has an address, and lacks a pool", (which) => {
    const status = statusOf(followed());
    const other = status.proxies.find(({ id }) => id !== status.self)!;
    const main = { id: "main", epoch: 1, primary: A };
    const withPools = (pools: typeof other.pools) => {
      const holder = which === "this" ? status.self : other.id;
      const addresses = [{ ip: "192.0.2.100/24", on: "eth0", pool: null, holder, problem: null }] as never;
      const proxies = status.proxies.map((proxy) => (proxy === other ? { ...other, pools } : proxy));
      return findings({ ...status, addresses, proxies })[0];
    };
    expect(withPools([main])?.headline).not.toContain("do not reach");
    expect(withPools(which === "this" ? [main, { ...main, id: "two" }] : [])).toMatchObject({
      tone: "bad",
      headline: `Clients of 192.0.2.100/24 do not reach ${which === "this" ? "two" : "main"}.`,
    });
  });

  test("a word that other proxies may serve, if hosts refuse the certificate of this one", () => {
    const status = statusOf(followed());
    const trouble = `the certificate of ${status.self} ${SHUT_OUT}`;
    const pools = status.pools.map((pool) => ({ ...pool, state: "waiting" as const, trouble }));
    const proxies = status.proxies.map((proxy) => ({ ...proxy, pools: null }));
    expect(findings({ ...status, pools, proxies })[0]?.detail).toContain(`Other proxies may be serving: ${trouble}.`);
  });

  test("an alarm that no host serves, each host to start, and that nothing is lost", () => {
    const finding = first(followed().dead(B).dead(C).dead(A));
    expect(finding).toMatchObject({ tone: "bad", headline: "No host serves." });
    expect(finding?.detail).toContain("No acknowledged write is lost.");
    expect(finding?.steps.map(({ order }) => order).slice(0, 3)).toEqual([
      "Start host-a again.",
      "Start host-b again.",
      "Start host-c again.",
    ]);
  });

  test("a look for an overload before any restart, if several hosts are silent and refuse no connection", () => {
    const status = statusOf(followed().dead(B).dead(C).dead(A));
    const [finding] = findings({ ...status, hosts: status.hosts.map((host) => ({ ...host, reason: "missed" })) });
    expect(finding?.steps[0]).toMatchObject({ order: "Rule out an overload first.", command: "hotspare doctor" });
  });

  test("an old vault that was put back, without the claim that nothing is lost", () => {
    const status = statusOf(followed());
    const pools = status.pools.map((pool) => ({ ...pool, state: "waiting" as const, primary: null }));
    const hosts = status.hosts.map((host) => ({ ...host, alarms: ["main: HS_VAULT_BEHIND: slot 9: it has more"] }));
    const [finding, ...others] = findings({ ...status, pools, hosts });
    expect(others).toEqual([]);
    expect(finding?.detail).toContain("lacks acknowledged writes");
    expect(finding?.detail).not.toContain("is lost");
    expect(finding?.steps[0]?.order).toBe("Ask the doctor what to put back.");
  });

  test("the data that a rename left in the vault, although everything is served", () => {
    const world = followed();
    world.after(100).heard(C, report(C, { fence: fence(A, 1) }, { lostPools: ["orders", "main"] }));
    const found = findings(statusOf(world));
    expect(found.map(({ headline }) => headline)).toEqual([
      "The vault still holds pool orders, which no configuration names.",
    ]);
    expect(pageOf(statusOf(world))).not.toContain("Nothing for you to do.");
  });

  test("the waiting jobs of a pool, and not a problem of its host", () => {
    const none = { later: 0, running: 0, failed: 0, donePerMinute: 0, slow: [], paused: [] };
    const jobs = { ...none, waiting: 1, waitMs: 700_000, unclaimed: ["invoice"] };
    const world = followed();
    world.after(100).heard(A, report(A, { role: "primary", serving: true, fence: fence(A, 1), jobs }));
    const [finding, ...others] = findings(statusOf(world));
    expect(others).toEqual([]);
    expect(finding).toMatchObject({ tone: "warn", headline: "Jobs of main wait.", steps: [{ jobsOf: "main" }] });
    expect(finding?.detail).toContain("jobs named invoice wait, and no worker runs them");
    expect(pageOf(statusOf(world), "/operate/")).toContain('href="/operate/jobs?pool=main"');
  });

  test("one finding for the same problem of several hosts", () => {
    const world = followed().after(100);
    const schemaProblem = "entry b: no such table";
    for (const host of [B, C]) world.heard(host, report(host, { fence: fence(A, 1), schemaProblem }));
    expect(findings(statusOf(world)).map(({ headline }) => headline)).toEqual(["host-b and host-c need a look."]);
  });

  test("a schema entry that fails on the standbys in the headline", () => {
    const world = followed().after(100);
    const { message: schemaProblem } = new HotspareError("HS_SCHEMA_REFUSED", { id: "b", reason: "no such table" });
    for (const host of [B, C]) world.heard(host, report(host, { fence: fence(A, 1), schemaProblem }));
    expect(first(world)?.headline).toBe("host-b and host-c cannot apply a schema entry.");
  });

  test("no time for the schema entries of a standby on which they have failed since their trial", () => {
    const world = followed().after(100);
    const tried = { fence: fence(A, 1), entriesMs: 4000 };
    world.heard(B, report(B, { ...tried, schemaProblem: "entry b: UNIQUE constraint failed" }));
    world.heard(C, report(C, tried));
    expect(statusOf(world).pools[0]?.standbys.map(({ entriesMs }) => entriesMs)).toEqual([undefined, 4000]);
  });

  test("the advice to wait while standbys try a schema entry, because the doctor would find nothing", () => {
    const untried = "it still tries schema entry orders on a copy of its state";
    const world = followed().after(100);
    for (const host of [B, C]) world.heard(host, report(host, { fence: fence(A, 1), untried }));
    expect(first(world)).toMatchObject({
      headline: "host-b and host-c are still at work.",
      steps: [{ order: "Wait." }],
    });
  });

  test("the standby that has no room to try a schema entry, with a line for the doctor", () => {
    const world = followed().after(100);
    world.heard(B, report(B, { fence: fence(A, 1), untried: "it could not try schema entry b: no room" }));
    expect(first(world)?.lines).toMatchObject([
      { mend: expect.stringMatching(/^give that machine what the trial lacked/) },
    ]);
  });

  test("the same, without the advice to stop the primary, if the disk is too small for the trial", () => {
    const world = followed().after(100);
    const untried = "it could not try schema entry b: a copy of the state needs 891 MiB, and 263 MiB are free";
    world.heard(B, report(B, { fence: fence(A, 1), untried }));
    expect(first(world)?.lines).toMatchObject([
      { mend: expect.stringMatching(/keep a host with the old application$/) },
    ]);
  });

  test("another proxy whose machine could not take an address over", () => {
    const status = statusOf(followed());
    const address = { ip: "10.0.0.100/24", on: "eth0", pool: null, holder: RULES.self, problem: null, rival: null };
    const [finding] = findings({ ...status, addresses: [{ ...address, unable: ["proxy-2"] }] });
    expect(finding?.headline).toBe("proxy-2 could not take 10.0.0.100/24 over.");
  });

  test("the node that runs with another configuration than the others", () => {
    const status = statusOf(followed());
    const hosts = status.hosts.map((host) => (host.id === B ? { ...host, configHash: "other" } : host));
    expect(findings({ ...status, hosts })[0]?.detail).toMatch(/^The configuration of host-b is not that of host-a/);
  });

  test("the host that was taken offline, and whose pool no other host gets", () => {
    const status = statusOf(followed());
    const hosts = status.hosts.map((host) => (host.id === A ? { ...host, offline: "ann took it offline" } : host));
    expect(findings({ ...status, hosts })[0]?.headline).toBe("host-a should be offline, and still serves main.");
  });

  test("the key, and not the disk, for a backup that a host cannot decrypt", () => {
    const backups = [backupOf("/mnt/backup", "host-b: it cannot be decrypted with the keys of this machine")];
    expect(findings({ ...statusOf(followed()), backups })[0]?.steps).toMatchObject([
      { order: expect.stringMatching(/^Copy the file of backup\[]\.key/) },
    ]);
  });

  test("the advice to renew the CA, and not the certificate of a node, if the CA expires", () => {
    const status = statusOf(followed());
    const reason = "tls.control.ca, tls.data.ca: the certificate of CN=ours expires on Monday";
    const hosts = status.hosts.map((host) => ({ ...host, certificates: [{ reason, isRejected: false }] }));
    expect(findings({ ...status, hosts })[0]?.steps).toMatchObject([{ order: expect.stringMatching(/^Renew the CA/) }]);
  });

  test.each(["less than 32 MiB", "fewer than 100 inodes"])("the standby whose disk has %s left", (room) => {
    const shortage = `the disk of /srv/notes has ${room} left`;
    const world = followed().after(100);
    world.heard(B, report(B, { fence: fence(A, 1), shortage }));
    expect(first(world)).toMatchObject({ headline: "The disk of host-b is nearly full." });
  });

  test("the host that keeps writes which the vault has lost, although all pools are served", () => {
    const world = followed().after(100);
    world.heard(B, report(B, { fence: fence(A, 1), otherHistory: "/data/pools/main/aside-1" }));
    expect(first(world)).toMatchObject({
      headline: "host-b needs a look.",
      lines: [{ text: expect.stringMatching(/not in the vault any more.*aside-1$/) }],
    });
  });

  test.for(["HS_VAULT_BEHIND", "HS_RECORD_MISSING"])("the vault that lacks records during a takeover (%s)", (code) => {
    const status = statusOf(followed());
    const pools = status.pools.map((pool) => ({ ...pool, state: "taking-over" }));
    const hosts = status.hosts.map((host) => ({ ...host, alarms: [`main: ${code}: slot 7: it is gone`] }));
    const found = findings({ ...status, pools, hosts });
    expect(found[0]).toMatchObject({ tone: "bad", detail: expect.stringContaining("Keep the data folders") });
    expect(JSON.stringify(found)).not.toMatch(/nothing for you to do|No acknowledged write is lost/);
  });

  test("the copy of the vault that has not ended", () => {
    const status = statusOf(followed());
    const exported = { pool: "main", by: "root", atMs: 0, reason: "the vault was copied to members" };
    const pools = status.pools.map((pool) => ({ ...pool, state: "exported", exported }));
    expect(findings({ ...status, pools })[0]).toMatchObject({ tone: "bad", headline: "No host serves main." });
  });

  test("the advice to distribute a new CA, and not to replace the certificate that it has signed", () => {
    const status = statusOf(followed());
    const certificates = [{ reason: "tls.control.cert: another CA has signed the new certificate", isRejected: false }];
    const [finding] = findings({ ...status, hosts: status.hosts.map((host) => ({ ...host, certificates })) });
    expect(JSON.stringify([finding?.steps, finding?.lines])).toMatch(/Add the new CA.*add the new CA/);
    expect(JSON.stringify(finding)).not.toMatch(/replace the/i);
  });

  test("no slot of a standby that rejects this proxy, because its last report stands still", () => {
    const standbysOf = (world: World) => statusOf(world).pools[0]?.standbys.map(({ host }) => host);
    expect(standbysOf(followed())).toEqual([B, C]);
    expect(standbysOf(followed().after(60_000).failed(C, "rejected"))).not.toContain(C);
    expect(standbysOf(followed().failed(C, "rejected"))).toContain(B);
  });

  test("the secret as a cause if hosts reject the messages of this proxy", () => {
    const status = statusOf(followed());
    const pools = status.pools.map((pool) => ({ ...pool, state: "waiting" as const, primary: null }));
    const hosts = status.hosts.map((host) => ({ ...host, health: "suspect" as const, reason: "rejected" }));
    expect(findings({ ...status, pools, hosts })[0]?.steps[0]?.command).toBe("hotspare secret show");
  });

  test("one kind of matter for an outage whose reason changes", () => {
    const status = statusOf(followed());
    const kindOf = (more: object): string | undefined =>
      noticesOf({ ...status, pools: status.pools.map((pool) => ({ ...pool, primary: null, ...more })) }).found[0]?.kind;
    const atWork = { state: "taking-over", trouble: "host-b runs schema entry long for 78 s" };
    expect([kindOf({ state: "waiting" }), kindOf(atWork)]).toEqual(["outage", "outage"]);
  });

  test("the way out of a long schema entry, in place of the word that there is nothing to do", () => {
    const status = statusOf(followed());
    const atWork = { state: "taking-over", primary: null, trouble: "host-b runs schema entry long for 78 s" } as const;
    const page = pageOf({ ...status, pools: status.pools.map((pool) => ({ ...pool, ...atWork })) });
    expect(page).toContain("hotspare failover --pool main --to");
    expect(page).not.toMatch(/nothing for you to do/i);
  });

  test("the expired certificate, before the proxy that seems silent because of it", () => {
    const world = followed();
    const expired = { reason: "tls.control.cert: the certificate of CN=m expired on Monday", isRejected: true };
    world.heard(B, report(B, { fence: fence(A, 1) }, { certificates: [expired] }));
    const status = statusOf(world);
    const silent = status.proxies
      .slice(1)
      .map((proxy) => ({ ...proxy, id: parseNodeId("proxy-9"), health: "down" as const }));
    const headlines = findings({ ...status, proxies: [...status.proxies, ...silent] }).map(({ headline }) => headline);
    expect(headlines).toEqual(["Nodes reject a certificate.", "proxy-9 does not answer."]);
    const rejected = silent.map((proxy) => ({ ...proxy, reason: "certificate has expired" }));
    const [, finding] = findings({ ...status, proxies: [...status.proxies, ...rejected] });
    expect(finding?.headline).toBe(`A certificate keeps ${status.self} from reaching proxy-9.`);
    expect(finding?.detail).not.toContain("Clients are served");
  });

  test("the maintenance that prevents a takeover, and how to end it", () => {
    const status = statusOf(followed());
    const maintenance = { by: "kim", atMs: 0, reason: "new switches", untilMs: null };
    const pools = status.pools.map((pool) => ({ ...pool, state: "waiting" as const, primary: null }));
    const [finding] = findings({ ...status, pools, maintenance });
    expect(finding?.headline).toBe("No host serves.");
    expect(finding?.steps.map(({ command }) => command).slice(0, 2)).toEqual([
      "hotspare maintenance off",
      "hotspare failover --pool main",
    ]);
  });

  test("an alarm about a takeover only if that takes long", () => {
    const status = statusOf(followed());
    const pools = status.pools.map((pool) => ({ ...pool, state: "waiting" as const, primary: null }));
    const toneAfter = (ms: number) =>
      findings({ ...status, pools }, { ...UNDER_SYSTEMD, waitingMs: () => ms })[0]?.tone;
    expect([toneAfter(100), toneAfter(4999), toneAfter(5000)]).toEqual(["moving", "moving", "bad"]);
  });

  test("one finding for an expiring certificate of several nodes, before all others if it is the cause", () => {
    const soon = { reason: "tls.control.cert: it expires on Monday", isRejected: false };
    const world = followed();
    for (const host of [B, C]) world.heard(host, report(host, { fence: fence(A, 1) }, { certificates: [soon] }));
    const status = statusOf(world);
    expect(findings(status)).toMatchObject([
      { tone: "warn", headline: "A certificate needs attention.", detail: `${soon.reason} (host-b, host-c).` },
    ]);
    const pools = status.pools.map((pool) => ({ ...pool, state: "waiting" as const, primary: null }));
    const hosts = status.hosts.map((host) => ({ ...host, certificates: [{ ...soon, isRejected: true }] }));
    expect(findings({ ...status, pools, hosts }).map(({ tone, headline }) => [tone, headline])).toEqual([
      ["bad", "Nodes reject a certificate."],
      ["bad", "No host serves."],
    ]);
  });

  test.each([
    ["is not valid before", null, /^Set the clock of the machine of host-a/],
    ["expired on", "its clock jumped", /^Set the clock of the machine of host-a/],
    ["expired on", null, /^Replace the certificate/],
  ])("the clock as the cure of a certificate that %s, in the quarantine %s", (state, quarantined, order) => {
    const status = statusOf(followed());
    const certificates = [{ reason: `tls.control.cert: the certificate of CN=a ${state} 2027`, isRejected: true }];
    const hosts = status.hosts.map((host) => (host.id === A ? { ...host, certificates, quarantined } : host));
    const found = findings({ ...status, hosts }).find(({ headline }) => headline === "Nodes reject a certificate.");
    expect(found?.steps).toMatchObject([{ order: expect.stringMatching(order) }]);
  });

  test("each file once, and no clock, for a key that does not belong to its certificate", () => {
    const status = statusOf(followed());
    const keys = ["tls.control.cert, tls.data.cert", "tls.admin.cert, tls.control.cert"];
    const hosts = status.hosts.map((host, at) => ({
      ...host,
      certificates: keys
        .slice(at, at + 1)
        .map((key) => ({ reason: `${key}: the key does not match`, isRejected: false })),
    }));
    const [finding] = findings({ ...status, hosts });
    expect(finding?.lines?.[0]?.mend).toContain("of tls.control.cert, tls.data.cert, tls.admin.cert on the");
    expect(JSON.stringify(finding?.steps)).not.toContain("clock");
  });

  test("an outage if clients reject the certificate files of all proxies, and a warning if one is left", () => {
    const status = statusOf(followed());
    const certificates = [{ reason: "tls.public.cert: the certificate of CN=a expired on 2026", isRejected: true }];
    const all = status.proxies.map((proxy) => ({ ...proxy, health: "up" as const, certificates }));
    const spare = { ...all[0]!, id: "proxy-9", certificates: [] };
    const toneWith = (proxies: typeof all) =>
      findings({ ...status, proxies }).find(({ headline }) => headline === "Clients reject a certificate.")?.tone;
    expect([toneWith(all), toneWith([...all, spare as never])]).toEqual(["bad", "warn"]);
  });

  test.each(["", "no new certificate for shop.test: "])(
    "a certificate that has ended, and why there is no new one: %j",
    (of) => {
      const certificates = [
        { reason: `tls.public.acme: ${of}ca.test cannot be reached: ECONNREFUSED`, isRejected: false },
        { reason: "tls.public.acme: the certificate of shop.test expired on 2026-01-01", isRejected: true },
      ];
      const status = statusOf(followed());
      const [first] = findings({ ...status, proxies: status.proxies.map((proxy) => ({ ...proxy, certificates })) });
      expect(first).toMatchObject({ tone: "bad", detail: expect.stringContaining("ca.test cannot be reached") });
      expect(first?.steps[0]?.order).toContain("open connections to the authority");
      expect(first?.lines).toMatchObject([{ mend: expect.stringContaining("open connections to the authority") }]);
    },
  );

  test("each certificate that an authority refuses, with the cure, and one that has ended", () => {
    const reason = "tls.public.acme: no new certificate for www.example.org: DNS problem: NXDOMAIN looking up A";
    const ended = "tls.public.acme: the certificate of shop.example.org expired on 2026-01-01T00:00:00.000Z";
    const status = statusOf(followed());
    const certificates = [
      { reason, isRejected: false },
      { reason: ended, isRejected: true },
    ];
    const proxies = status.proxies.map((proxy) => ({ ...proxy, certificates }));
    expect(findings({ ...status, proxies })).toMatchObject([
      { tone: "bad", headline: "Clients reject the certificate of shop.example.org.", detail: `${ended}.` },
      {
        tone: "warn",
        headline: "The proxies get no new certificate for www.example.org.",
        detail: `${reason}.`,
        steps: [{ order: "Make a DNS entry for the name that leads to the proxies." }],
      },
    ]);
  });

  test("the missing vault", () => {
    const probe = { ok: false, ageMs: 20_000, latencyMs: 1, reason: "EIO" };
    const world = followed();
    for (const host of [B, C]) world.heard(host, report(host, { fence: fence(A, 1) }, { probe }));
    world.heard(A, primary(A, 1, { probe }));
    expect(first(world)).toMatchObject({ tone: "bad", headline: "The vault cannot be written." });
  });
});

test("the status page names first a floating address that no proxy has, and why this machine cannot have it", () => {
  const status = statusOf(followed());
  const address = {
    ip: "10.0.0.100/24",
    on: "eth0",
    pool: null,
    holder: null,
    problem: "the helper is gone",
    rival: null,
  };
  const [finding] = findings({ ...status, addresses: [address] });
  expect(finding).toMatchObject({ tone: "bad", headline: "No proxy has the address 10.0.0.100/24." });
  expect(finding?.steps[0]).toMatchObject({ because: "The helper is gone." });
  expect(pageOf({ ...status, addresses: [address] })).toContain("Floating addresses");
  expect(pageOf(status)).not.toContain("Floating addresses");
});

test("the status page names a floating address that another machine uses, too, as still at its proxy", () => {
  const status = statusOf(followed());
  const address = { ip: "10.0.0.100/24", on: "eth0", pool: null, holder: status.self, problem: null };
  const [finding] = findings({ ...status, addresses: [{ ...address, rival: "02:00:00:00:00:01" }] });
  expect(finding).toMatchObject({ tone: "warn", headline: "Another machine uses 10.0.0.100/24, too." });
  expect(finding?.detail).toContain("02:00:00:00:00:01");
  expect(finding?.steps[0]?.order).toContain("Remove 10.0.0.100 from the machine with that hardware address");
});

test("the status page has a separate step for each reason for which this machine cannot have a floating address", () => {
  const status = statusOf(followed());
  const stepFor = (problem: string) =>
    findings({
      ...status,
      addresses: [{ ip: "10.0.0.100/24", on: "eth0", pool: null, holder: null, problem, rival: null }],
    })[0]?.steps[0];
  expect(stepFor("the address helper does not answer. Start it on this machine")).toMatchObject({
    command: `systemctl enable hotspare-addresses@${status.self} && systemctl restart hotspare-addresses@${status.self}`,
  });
  expect(stepFor("this machine has no interface eth0")).toMatchObject({
    order: expect.stringContaining("name an interface"),
    command: null,
  });
});

test("the status page shows what operators typed as text, not as HTML", () => {
  const status = statusOf(followed());
  const evil = `"><script>alert(1)</script>'&`;
  const page = pageOf({
    ...status,
    cluster: evil,
    pools: status.pools.map((pool) => ({ ...pool, id: evil as typeof pool.id })),
  });
  expect(page).not.toContain("<script>alert");
  expect(page).toContain("&quot;&gt;&lt;script&gt;alert(1)&lt;/script&gt;&#39;&amp;");
});

test("the status page, like the doctor, does not count a holder whose machine has lost the address", () => {
  const status = statusOf(followed());
  const problem = "the interface eth0 is not connected";
  const address = { ip: "10.0.0.100/24", on: "eth0", pool: null, holder: status.self, problem, rival: null };
  const [finding] = findings({ ...status, addresses: [address] });
  expect(finding).toMatchObject({ tone: "bad", headline: "No proxy has the address 10.0.0.100/24." });
  expect(finding?.lines?.map(({ level }) => level)).toEqual(["error", "warning"]);
});

describe("where only some proxies reach a host, the page names them", () => {
  /** Returns the findings of a proxy beside another one that sees the hosts so. */
  const foundBeside = (world: World, sees: Record<string, string>, primaryId: string | null, holder?: string) => {
    // Alone it has no majority for a takeover.
    const alone = statusOf(world);
    const status = {
      ...alone,
      addresses: holder
        ? [
            {
              ip: "10.0.0.100/32",
              on: null,
              pool: null,
              holder: parseNodeId(holder),
              problem: null,
              rival: null,
              unable: [],
            },
          ]
        : [],
      pools: alone.pools.map((pool) => (pool.primary ? pool : { ...pool, state: "waiting" })),
    };
    const [own] = status.proxies;
    const pools = [{ id: "main", epoch: 1, primary: primaryId }];
    const other = own === undefined ? [] : [{ ...own, id: "proxy-9", sees: { ...own.sees, ...sees }, pools }];
    return findings({ ...status, proxies: [...status.proxies, ...other] }, { ...UNDER_SYSTEMD, waitingMs: () => 8000 });
  };
  const beside = (...given: Parameters<typeof foundBeside>) =>
    foundBeside(...given).map(({ tone, headline }) => `${tone}: ${headline}`);

  test("the cure names a host that all proxies reach", () => {
    expect(JSON.stringify(foundBeside(followed(), { [A]: "down" }, null))).toContain("move its pools to host-b");
  });

  test("the cure names no host that could not take over", () => {
    const world = followed()
      .after(1)
      .heard(B, report(B, { fence: fence(A, 1), slot: 12 }, { candidate: false }));
    expect(JSON.stringify(foundBeside(world, { [A]: "down" }, null))).toContain("move its pools to host-c");
  });

  test.each([
    ["proxy-9", "error"],
    [undefined, "warning"],
  ])("if the holder of an address is %s, the doctor has the level %s", (holder, level) => {
    const lines = foundBeside(followed(), { [A]: "down" }, null, holder).flatMap((found) => found.lines ?? []);
    expect(lines.find(({ subject }) => subject === "network")?.level).toBe(level);
  });

  test("at a proxy that reaches all", () => {
    expect(beside(followed(), { [B]: "down" }, A)).toEqual([
      expect.stringMatching(/^warn: proxy-9 cannot reach host-b/),
    ]);
    expect(beside(followed(), { [A]: "down" }, null)).toEqual([
      expect.stringMatching(/^bad: proxy-9 cannot reach host-a/),
    ]);
  });

  test("at the proxy that lacks the primary, which does not say that no host serves", () => {
    const found = beside(followed().dead(A), { [A]: "up" }, A);
    expect(found[0]).toMatch(/^bad: .* cannot reach host-a, although proxy-9 can/);
    expect(found.join()).not.toMatch(/No host serves|not served/);
  });
});

test.each([
  "the program hangs: it runs, but has answered nobody for 10 s",
  "the program fails its writes: it has answered with errors",
])("a pool is not served, and the first step moves it, if %s", (workerProblem) => {
  const serving = { role: "primary", serving: true, fence: fence(A, 1) } as const;
  const world = followed()
    .after(10)
    .heard(A, report(A, { ...serving, program: { state: "answers" }, workerProblem }));
  expect(statusOf(world).pools[0]?.state).toBe("failing");
  expect(first(world)).toMatchObject({ tone: "bad", steps: [{ command: "hotspare switchover --pool main" }] });
});

test("the page of a proxy that hears neither of two others says that it may be cut off", () => {
  const status = statusOf(followed());
  const pools = status.pools.map((pool) => ({ ...pool, state: "waiting", primary: null, next: null }));
  const page = (health: string): string => {
    const others = ["proxy-8", "proxy-9"].map((id) => ({ ...status.proxies[0], id, health }));
    return pageOf({ ...status, pools, proxies: [{ ...status.proxies[0], health: "up" }, ...others] } as typeof status);
  };
  expect(page("down")).toContain(`${status.self} may be cut off from the others, and sees:`);
  expect(page("up")).not.toContain("cut off");
});

test("a proxy that hears neither of two others does not claim that clients miss a floating address", () => {
  const status = statusOf(followed());
  const others = ["proxy-8", "proxy-9"].map((id) => ({ ...status.proxies[0], id, health: "down" }));
  const proxies = [{ ...status.proxies[0], health: "up" }, ...others];
  const addresses = [{ ip: "10.0.0.100/24", on: "eth0", pool: null, holder: null, problem: null, rival: null }];
  expect(findings({ ...status, proxies, addresses } as typeof status)[0]).toMatchObject({
    tone: "bad",
    headline: "It is not known which proxy has 10.0.0.100/24.",
    detail: expect.stringContaining("only if one of the silent proxies has it"),
  });
  expect(pageOf({ ...status, proxies, addresses } as typeof status)).toContain("<b>not known</b>");
  expect(pageOf({ ...status, addresses })).toContain("<b>nobody</b>");
});

test("one of two proxies that may be cut off does not say that nobody has the address", () => {
  const well = statusOf(followed());
  const addresses = [
    { ip: "10.0.0.100/24", on: "eth0", pool: null, holder: null, problem: AS_IF_CUT_OFF, rival: null },
  ];
  const proxies = [
    { ...well.proxies[0], health: "up" },
    { ...well.proxies[0], id: "proxy-9", health: "down" },
  ];
  const status = { ...well, proxies, addresses } as typeof well;
  expect(findings(status)[0]?.headline).toBe("It is not known which proxy has 10.0.0.100/24.");
  expect(pageOf(status)).toContain("<b>not known</b>");
});

test("a proxy that the others refuse does not send people to the network for a floating address", () => {
  const status = statusOf(followed());
  const addresses = [
    { ip: "10.0.0.100/24", on: "eth0", pool: null, holder: null, problem: AS_IF_CUT_OFF, rival: null },
  ];
  const firstOrder = (reason: string | null): string | undefined => {
    const others = ["proxy-8", "proxy-9"].map((id) => ({ ...status.proxies[0], id, health: "down", reason }));
    const proxies = [{ ...status.proxies[0], health: "up" }, ...others];
    return findings({ ...status, proxies, addresses } as typeof status)[0]?.steps[0]?.order;
  };
  expect(firstOrder("Invalid signature")).toMatch(/^Compare the secret/);
  expect(firstOrder(null)).toMatch(/^Check the network/);
});

test("the only step for an expired CA is to renew it", () => {
  const status = statusOf(followed());
  const certificates = [
    "proxy-1 rejects the certificate of host-a: certificate has expired",
    "tls.control.ca: the certificate of CN=ca expired on 2026-01-01T00:00:00.000Z",
  ].map((reason) => ({ reason, isRejected: true }));
  const found = findings({ ...status, hosts: status.hosts.map((host) => ({ ...host, certificates })) });
  const steps = found.find(({ headline }) => headline === "Nodes reject a certificate.")?.steps;
  expect(steps?.map(({ order }) => order)).toEqual([expect.stringMatching(/^Renew the CA/)]);
});

test("a proxy that the others refuse does not suspect the network", () => {
  const others = ["proxy-2", "proxy-3"].map((id) => ({
    id,
    health: "down" as const,
    reason: "certificate has expired",
  }));
  const proxies = [{ id: "proxy-1", health: "up" as const, reason: null }, ...others];
  expect(asSeen("No host serves.", { self: "proxy-1", proxies })).toMatch(/^proxy-1 exchanges no messages with/);
});

test.each([
  ["suspect", "hotspare status"],
  ["down", expect.stringContaining("proxy-9")],
])("the page asks for the start of a proxy only when it is down: %s", (health, command: unknown) => {
  const status = statusOf(followed());
  const other = { ...status.proxies[0], id: "proxy-9", health };
  const found = findings({ ...status, proxies: [...status.proxies, other] } as typeof status);
  expect(found.find(({ headline }) => headline.includes("proxy-9"))?.steps).toMatchObject([{ command }]);
});
