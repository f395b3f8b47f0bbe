import { describe, expect, test } from "vitest";
import { forecastMembers, type MembersForecast } from "../../../deploy/cli/takeover/members-forecast.ts";
import type { NodeId } from "../../../shared/ids.ts";
import type { MemberState } from "../../../shared/vault/members/member-states.ts";
import { configOf, OPEN_SPACES } from "../../shared/config/example-config.ts";

const IDS = ["host-a", "host-b", "proxy-3"];

/** `proxy-1` is on the machine of `host-a`. Ports differ, as they must on one machine. */
function forecastOf(
  kill: readonly string[],
  away: readonly string[] = [],
  { machine = (at: number) => `10.0.0.${at}`, reason = "connect ECONNREFUSED", full = "" } = {},
) {
  const host = (at: number, id: string): string =>
    `{ id: ${id}, listen: "${machine(at)}:710${at}", control: "${machine(at)}:711${at}", member: "${machine(at)}:730${at}", data: ./${id} }`;
  const proxy = (at: number, id: string, more = ""): string =>
    `{ id: ${id}, listen: "${machine(at)}:808${at}", admin: "127.0.0.1:809${at}", gossip: "${machine(at)}:819${at}"${more} }`;
  const config = configOf(`cluster: demo
secret: { file: cluster.key }
vault: { directory: ./vault, id: ${"5".repeat(32)}, members: [${IDS.join(", ")}] }
proxies: [${proxy(1, "proxy-1")}, ${proxy(3, "proxy-3", `, member: "${machine(3)}:7303"`)}]
hosts: [${host(1, "host-a")}, ${host(2, "host-b")}]
pools: [{ id: main, app: spaces }]
${OPEN_SPACES}`);
  const members = IDS.map((id): MemberState => {
    const isAway = away.includes(id);
    const problem = isAway ? reason : null;
    return { id: id as NodeId, state: isAway ? "silent" : "votes", problem, freeBytes: id === full ? 0 : null };
  });
  return forecastMembers(config, members, new Set(kill)) satisfies MembersForecast;
}

describe("the members of the vault, if machines disappear", () => {
  test("suffice after one loss, and the next one would be one too many", () => {
    const { left, stops, text } = forecastOf(["host-b"]);
    expect({ left, stops }).toEqual({ left: ["host-a", "proxy-3"], stops: [] });
    expect(text).toContain("2 of 3 members of the vault would be left (host-a, proxy-3)");
  });

  test("do not suffice if one is away already: writes stop, but not if only the processes are killed", () => {
    const { left, stops, text } = forecastOf(["host-b"], ["host-a"]);
    expect({ left, stops }).toEqual({ left: ["proxy-3"], stops: ["machine"] });
    expect(text).toContain("writes stop until one is back: 1 of 3 members of the vault would be left (proxy-3)");
  });

  test("do not suffice if the disk of one that is left is full", () => {
    const { stops, text } = forecastOf(["host-b"], [], { full: "host-a" });
    expect(stops).toEqual(["machine"]);
    expect(text).toMatch(/writes are refused .* the disk of host-a is nearly full$/);
    expect(forecastOf(["host-b"], [], { full: "host-b" }).stops).toEqual([]);
  });

  test("die with any node of their machine", () => {
    expect(forecastOf(["proxy-1", "host-b"]).stops).toEqual(["machine"]);
  });

  test("are on machines of their own where a trial has all nodes on one", () => {
    expect(forecastOf(["host-b"], [], { machine: () => "127.0.0.1" }).left).toEqual(["host-a", "proxy-3"]);
  });

  test("are too few already: writes wait whatever dies", () => {
    expect(forecastOf(["proxy-1"], ["host-b", "proxy-3"])).toMatchObject({ stops: ["process", "machine"] });
  });

  test("are not taken for lost if they do not talk to this machine", () => {
    const { stops, text } = forecastOf(["host-b"], ["host-a", "proxy-3"], { reason: "not the same secret" });
    expect(stops).toEqual([]);
    expect(text).toContain("it is not known here whether they vote");
  });

  test("are not mentioned where none of them would be lost, or the vault has none", () => {
    const config = configOf(`cluster: demo
secret: { file: cluster.key }
vault: { directory: ./vault, id: ${"5".repeat(32)} }
proxies: [{ id: proxy-1, listen: "10.0.0.1:8080", admin: "127.0.0.1:8090", gossip: "10.0.0.1:8092" }]
hosts: [{ id: host-a, listen: "10.0.0.1:7100", control: "10.0.0.1:7101", data: ./a }]
pools: [{ id: main, app: spaces }]
${OPEN_SPACES}`);
    expect(forecastMembers(config, [], new Set(["host-a"]))).toEqual({ left: [], stops: [], text: null });
  });
});
