import { describe, expect, it } from "vitest";
import type { NodeId } from "../../../shared/ids.ts";
import type { MemberState } from "../../../shared/vault/members/member-states.ts";
import { diagnose } from "../../../deploy/cli/diagnose/findings/diagnose.ts";
import type { DoctorFacts } from "../../../deploy/cli/diagnose/findings/evidence/facts.ts";
import { memberFindings, vaultCure, vaultFindings } from "../../../deploy/cli/diagnose/findings/vault-findings.ts";
import { statusText } from "../../../deploy/cli/diagnose/status-text.ts";
import { forecastMembers } from "../../../deploy/cli/takeover/members-forecast.ts";
import { facts, report, withStandby } from "./example-facts.ts";

const member = (id: string, state: MemberState["state"] = "votes", more: Partial<MemberState> = {}): MemberState => ({
  id: id as NodeId,
  state,
  problem: state === "silent" ? "connect ECONNREFUSED" : null,
  freeBytes: null,
  ...more,
});

const brokenTls = (trouble: string): DoctorFacts["tls"][number] => ({
  section: "control",
  files: { cert: "/a.pem", key: "/a.key" },
  trouble,
  concerns: [],
  openKey: null,
});

/** No host takes a message from here. */
const refusing = (cause: "secret"): DoctorFacts["hosts"] =>
  facts().hosts.map((host) => ({ ...host, report: null, refusal: { cause, reason: "unknown key" } }));

it("status names the command that gives a new disk a vote", () => {
  const { status, config } = facts();
  const members = [member("host-a", "new"), member("host-b"), member("proxy-3")];
  const text = statusText(status, { members, config, colours: false, own: new Set(), unconfigured: [] });
  expect(text).toMatch(
    /host-a has a new, empty disk\. .*\. To do: if the old disk of host-a is only not mounted, mount it: .*\. If it is lost, run hotspare vault replace host-a$/m,
  );
});

it("status does not call the disk of a member new or unmounted if the member has found it damaged", () => {
  const { status, config } = facts();
  const members = [{ ...member("host-a", "new"), wasDamaged: true as const }, member("host-b"), member("proxy-3")];
  const text = statusText(status, { members, config, colours: false, own: new Set(), unconfigured: [] });
  expect(text).toMatch(
    /host-a has found its files damaged, .*To do: check the disk of host-a, .* vault replace host-a/,
  );
});

describe("the doctor, about a host that stands still", () => {
  const causes = (problem: string): readonly string[] => {
    const members = [member("host-a"), member("host-b", "silent", { problem }), member("proxy-1")];
    return diagnose({ ...withStandby({ report: report({ mainTickAgeMs: 21_000 }) }), members })
      .filter(({ level, cause }) => level !== "ok" && cause === null)
      .map(({ text }) => text);
  };

  it("names its disk as the only cause if its member hangs, too", () => {
    expect(causes("no welcome within 3000 ms")).toEqual([
      "the disk of host-b seems to hang: that host has stood still for 21 s, and its member does not answer",
    ]);
  });

  it("names both disks before the network if two hang, and their pools run in threads", () => {
    const late = { problem: "no welcome within 3000 ms" };
    const members = [member("host-a", "silent", late), member("host-b", "silent", late), member("proxy-1")];
    const hosts = facts().hosts.map((one) => ({
      ...one,
      report: { ...one.report!, pools: one.report!.pools.map((pool) => ({ ...pool, tickAgeMs: 20_000 })) },
    }));
    const roots = diagnose(facts({ hosts, members })).filter(({ level, cause }) => level !== "ok" && cause === null);
    expect(roots.map(({ text }) => text.split(":")[0])).toEqual([
      "the disk of host-a seems to hang",
      "the disk of host-b seems to hang",
    ]);
    expect(memberFindings(facts({ members }))[0]?.mend).toContain("look whether their disks hang");
  });

  it("does not blame the disk if its member has ended", () => {
    expect(causes("connect ECONNREFUSED")).toEqual([
      expect.stringMatching(/^2 of 3 members of the vault vote/),
      expect.stringMatching(/^the main thread of host-b has not ticked/),
    ]);
  });
});

describe("the doctor, about the members of the vault", () => {
  it("blames the network for writes that hang only if a majority has room", () => {
    const cure = (...room: readonly number[]): string =>
      vaultCure(facts({ members: room.map((freeBytes, at) => member(`m${at}`, "votes", { freeBytes })) }), "");
    expect(cure(0, 0, 2 ** 40)).toBe("free some space on the disk of m0 and m1");
    expect(cure(0, 2 ** 40, 2 ** 40)).toMatch(/^check the network/);
  });

  it.each([
    [member("host-b", "new", { wasDamaged: true }), member("proxy-3"), /^check the disks of host-a and host-b, /],
    [member("host-b", "new"), member("proxy-3"), /^mount the disk with which host-b voted last/],
    [member("host-b", "new"), member("proxy-3", "new"), /^mount the disk with which host-b or proxy-3 voted last/],
  ])("asks nobody to mount a disk whose member has found it damaged (%#)", (second, third, cure) => {
    const members = [member("host-a", "new", { wasDamaged: true }), second, third];
    expect(memberFindings(facts({ members }))[0]?.mend).toMatch(cure);
  });

  it("suspects the network of this machine first if no way leads to the others", () => {
    const far = { problem: "connect EHOSTUNREACH 10.0.0.2:7300" };
    const members = [member("host-a"), member("host-b", "silent", far), member("proxy-3", "silent", far)];
    const [found] = memberFindings(facts({ members }));
    expect(found?.mend).toMatch(/^check the network of this machine first: .*, start hotspare member --id host-b/);
  });

  it("does not claim that writes wait while a member with an expired certificate may still have connections", () => {
    const expired = member("host-b", "silent", { problem: "certificate has expired" });
    const members = [member("host-a"), expired, member("proxy-3", "silent")];
    expect(memberFindings(facts({ members }))[0]?.text).toMatch(
      /Writes wait unless the primary reaches two that vote$/,
    );
  });

  it("sends people to the members whose certificates have expired", () => {
    const expired = { problem: "certificate has expired" };
    const members = [member("host-a"), member("host-b", "silent", expired), member("proxy-3", "silent", expired)];
    expect(memberFindings(facts({ members }))[0]?.mend).toMatch(/^renew .* for host-b and proxy-3\./);
  });

  it.each(["no connection to 10.0.0.2:7300 within 3000 ms", "no answer within 3000 ms"])(
    "suspects it, too, if a firewall lets no answer of the others through: %s",
    (problem) => {
      const members = [member("host-a"), ...["host-b", "proxy-3"].map((id) => member(id, "silent", { problem }))];
      expect(memberFindings(facts({ members }))[0]?.mend).toMatch(/^check the network of this machine first/);
      expect(memberFindings(facts({ members }))[0]?.text).toMatch(/only what this machine sees\. Writes wait unless/);
      expect(forecastMembers(facts().config, members, new Set()).text).toContain("Writes wait unless");
    },
  );

  it("blames no network if the machines of the others accept connections", () => {
    const late = { problem: "no welcome within 3000 ms" };
    const members = [member("host-a"), member("host-b", "silent", late), member("proxy-3", "silent", late)];
    expect(memberFindings(facts({ members }))[0]?.mend).toMatch(/^their machines accept .*whether their disks hang/);
  });

  it("says to wait, and blames no network, while hosts have not yet seen the vault that init has made", () => {
    const reason = "The members host-a, host-b, proxy-3 have no vault. If the cluster is new, run `hotspare init`";
    const probe = { ok: false, ageMs: 9000, latencyMs: 0, reason };
    const hosts = facts().hosts.map((host) => ({ ...host, report: { ...host.report!, probe } }));
    const found = diagnose(facts({ hosts, members: ["host-a", "host-b", "proxy-3"].map((id) => member(id)) }));
    expect(found.find(({ text }) => text.includes("have no vault"))?.mend).toMatch(/^wait some seconds/);
  });

  it("finds nothing in a vault that has none", () => {
    expect(memberFindings(facts())).toEqual([]);
  });

  it("names all three if they vote", () => {
    const [found] = memberFindings(facts({ members: [member("host-a"), member("host-b"), member("proxy-3")] }));
    expect(found).toMatchObject({ level: "ok", text: "3 of 3 members of the vault vote: host-a, host-b, proxy-3" });
  });

  it("warns of a silent one, and says how to bring it back", () => {
    const [found] = memberFindings(
      facts({ members: [member("host-a"), member("host-b", "silent"), member("proxy-3")] }),
    );
    expect(found?.level).toBe("warning");
    expect(found?.text).toContain("no answer from host-b (connect ECONNREFUSED). If another one is lost, writes wait");
    expect(found?.mend).toMatch(/^start hotspare member --id host-b; its log says what is wrong/);
  });

  it("never says to empty the folder of a silent member, because its disk may be intact", () => {
    const members = [member("host-a"), member("host-b", "silent"), member("proxy-3")];
    const [found] = memberFindings(facts({ members }));
    expect(found?.mend).not.toMatch(/empty folder|vault replace/);
    expect(found?.mend).toContain("Only a disk that is really lost is replaced");
  });

  it("names the missing members, and no share, if hosts cannot reach a vault on members", () => {
    const members = [member("host-a"), member("host-b", "new"), member("proxy-3")];
    const vault = { seen: false, directory: "/vault", code: "HS_VAULT_IO", reason: "no answer" } as const;
    const [found] = vaultFindings(facts({ members, vault }));
    expect(found?.mend).toMatch(/^bring the missing members of the vault back: host-b\./);
  });

  it("warns of a new disk, and names the command that gives it a vote", () => {
    const [found] = memberFindings(facts({ members: [member("host-a"), member("host-b", "new"), member("proxy-3")] }));
    const mend =
      "if the old disk of host-b is only not mounted, mount it: the member then ends, so start it again unless a supervisor does. If it is lost, run hotspare vault replace host-b";
    expect(found).toMatchObject({ level: "warning", mend });
  });

  it("says of a disk that was replaced what makes it a new one, because it is refused as it is", () => {
    const members = [member("host-a"), member("host-b", "replaced"), member("proxy-3")];
    const [found] = memberFindings(facts({ members }));
    expect(found?.text).toContain("host-b still has a disk that was replaced. If another one is lost, writes wait");
    expect(found?.mend).toBe(
      "stop hotspare member --id host-b, empty its folder, start it again, and run hotspare vault replace host-b",
    );
  });

  it("reports an error if two are away, because nobody can write", () => {
    const silent = [member("host-a"), member("host-b", "silent"), member("proxy-3", "silent")];
    const [found] = memberFindings(facts({ members: silent }));
    expect(found?.level).toBe("error");
    expect(found?.mend).toMatch(
      /^start hotspare member --id host-b and start hotspare member --id proxy-3; their logs/,
    );
  });

  it("advises init for three empty disks only if the cluster is new", () => {
    const members = [member("host-a", "new"), member("host-b", "new"), member("proxy-3", "new")];
    expect(memberFindings(facts({ members }))[0]?.mend).toMatch(
      /^if the cluster is new, run hotspare init\. If it has served, mount /,
    );
  });

  it("warns of a disk that would stop all writes if another member were lost", () => {
    const full = member("host-b", "votes", { freeBytes: 22 * 1024 ** 2 });
    const [found] = memberFindings(facts({ members: [member("host-a"), full, member("proxy-3")] }));
    expect(found).toMatchObject({ level: "warning", mend: "free some space on the disk of host-b" });
  });

  it.each([
    [2 ** 40, "inodes"],
    [0, "space and inodes"],
  ])("asks for what a disk without inodes lacks, with %d free bytes: %s", (freeBytes, lacking) => {
    const full = member("host-b", "votes", { freeBytes, fewInodes: 0 });
    const [found] = memberFindings(facts({ members: [member("host-a"), full, member("proxy-3")] }));
    expect(found?.mend).toContain(`free some ${lacking} on the disk of host-b: delete many files`);
  });

  it("says that writes are refused if one is away and another one has no room", () => {
    const full = member("host-b", "votes", { freeBytes: 22 * 1024 ** 2 });
    const [found] = memberFindings(facts({ members: [member("host-a", "silent"), full, member("proxy-3")] }));
    expect(found?.text).toContain("the disk of host-b is nearly full. Writes are refused until two have room");
    expect(found?.mend).toMatch(/^free some space on the disk of host-b, and start hotspare member --id host-a/);
  });

  it.each([
    [
      "unknown key. Check that all nodes have the same secret",
      /^copy the secret from another machine to that of host-b/,
    ],
    [
      "Hostname/IP does not match certificate's altnames: IP: 10.0.0.2 is not in the cert's list: 10.0.0.9",
      /^issue a certificate for the machine of host-b that names its address/,
    ],
    ["certificate has expired", /^renew the certificate that host-b or this machine shows \(certificate has expired\)/],
    ["no connection to 10.0.0.2:7300 within 3000 ms", /^check that the machine of host-b runs, and that no firewall/],
    [
      "no welcome within 3000 ms",
      /^continue or restart hotspare member --id host-b.*while a disk hangs.*large packets/,
    ],
  ])("does not say to start a member that runs: %s", (problem, mend) => {
    const silent = member("host-b", "silent", { problem });
    expect(memberFindings(facts({ members: [member("host-a"), silent, member("proxy-3")] }))[0]?.mend).toMatch(mend);
  });

  it.each([
    [
      "unknown key. Check that all nodes have the same secret",
      "copy the secret from the machine of host-a to this machine: nodes apply it within seconds",
    ],
    [
      "it refuses the TLS connection: the client's certificate is not trusted: CERT_HAS_EXPIRED",
      "renew the certificate of this machine, or, if it is still valid, add its CA to tls.control.ca of the others: nodes apply it within seconds",
    ],
    [
      "it closed the connection without an answer. Check that tls.control is the same on both machines",
      "if tls.control was added or removed, follow docs/tls.md: when no host runs without that change, restart the member of the vault on each machine, such as hotspare-member@host-a. Otherwise check that tls.control in the configuration of this machine is the same as on the other machines",
    ],
  ])("looks for the cause on this machine if most members do not talk to it: %s", (problem, mend) => {
    const members = [
      member("host-a", "silent", { problem }),
      member("host-b"),
      member("proxy-3", "silent", { problem }),
    ];
    const [found] = memberFindings(facts({ members }));
    expect(found?.text).toContain(`2 of 3 members of the vault do not talk to this machine: host-a (${problem})`);
    expect(found?.mend).toBe(mend);
  });

  it("names the certificate of this machine if its own member shows it, too", () => {
    const refused = "it refuses the TLS connection: the client's certificate is not trusted: CERT_HAS_EXPIRED";
    const problems = ["certificate has expired", refused, refused];
    const members = problems.map((problem, at) => member(`host-${at}`, "silent", { problem }));
    expect(memberFindings(facts({ members }))[0]?.mend).toMatch(/^renew the certificate of this machine/);
  });

  it("sends to no command that would fail if two disks are lost, and says first that they may only not be mounted", () => {
    const members = [member("host-a"), member("host-b", "new"), member("proxy-3", "new")];
    expect(memberFindings(facts({ members }))[0]?.mend).toMatch(
      /^mount the disk with which host-b or proxy-3 voted last, or bring it back: .* Only if both are lost for ever, see docs\/vault\.md/,
    );
  });

  const UNREADABLE = "Cannot read the cluster secret from /cluster/cluster.key: the file does not exist";
  const allSilent = (problem: string): readonly MemberState[] =>
    ["host-a", "host-b", "proxy-3"].map((id) => member(id, "silent", { problem }));

  it("does not say that members are away if this machine has no secret to ask them", () => {
    const { status, config } = facts();
    const look = { config, colours: false, own: new Set<string>(), unconfigured: [] };
    const text = statusText(status, { ...look, members: allSilent(`it was not asked: ${UNREADABLE}`) });
    expect(text).toContain(
      `this machine cannot ask the members of the vault, so it is not known here whether they vote: ${UNREADABLE}. To do: give this machine the secret of the other machines`,
    );
    expect(text).not.toMatch(/start hotspare member|Writes wait/);
  });

  it.each([
    ["no secret", `it was not asked: ${UNREADABLE}`, { secret: { ...facts().secret, trouble: UNREADABLE, keys: 0 } }],
    ["another secret", "unknown key. Check that all nodes have the same secret", { hosts: refusing("secret") }],
    [
      "no certificate",
      "it was not asked: Cannot use /a.pem (tls.control.cert): it is empty",
      { tls: [brokenTls("it is empty")] },
    ],
  ])("tells it as a consequence if this machine has %s", (_, problem, more) => {
    const members = allSilent(problem);
    const found = diagnose(facts({ ...more, members }));
    const about = found.filter(({ subject }) => subject === "members");
    expect(about.map(({ cause }) => cause)).toEqual([expect.any(String)]);
    expect(found.filter(({ cause, level }) => cause === null && level === "error")).toHaveLength(1);
  });

  it("says to start two silent members before it speaks of room", () => {
    const full = member("host-a", "votes", { freeBytes: 22 * 1024 ** 2 });
    const members = [full, member("host-b", "silent"), member("proxy-3", "silent")];
    expect(memberFindings(facts({ members }))[0]?.mend).toMatch(/^start hotspare member --id host-b/);
  });
});
