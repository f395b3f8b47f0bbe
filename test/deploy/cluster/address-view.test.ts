/** What commands say of floating addresses, from the words of several proxies. */
import { describe, expect, it } from "vitest";
import { clusterAddresses } from "../../../proxy/status/address-view.ts";
import type { AddressStatus, View } from "../../../proxy/status/status-view.ts";
import { diagnose } from "../../../deploy/cli/diagnose/findings/diagnose.ts";
import { applyDecision, NO_DECISIONS } from "../../../shared/formats/revisions/decisions.ts";
import {
  addressForecast,
  addressForecastText,
  loneProxyTexts,
  withoutOffline,
} from "../../../deploy/cli/takeover/address-forecast.ts";
import { parseNodeId } from "../../../shared/ids.ts";
import { facts } from "../diagnose/example-facts.ts";

const IP = "10.0.0.100/24";
const [ONE, TWO] = [parseNodeId("proxy-1"), parseNodeId("proxy-2")];

const view = (self: string, told: Partial<AddressStatus> = {}): View => ({
  cluster: "demo",
  pools: [],
  hosts: [],
  self,
  addresses: [{ ip: IP, on: "eth0", pool: null, holder: "proxy-1", problem: null, ...told }],
});

const joined = (...views: readonly [View, ...View[]]) => clusterAddresses(views[0], views);
const findings = (...views: readonly [View, ...View[]]) =>
  diagnose(facts({ status: { ...facts().status, addresses: joined(...views) } })).filter(
    ({ subject }) => subject === "addresses",
  );

describe("a floating address", () => {
  it("is well if a proxy has it and every machine could", () => {
    expect(findings(view("proxy-1"), view("proxy-2")).map(({ level }) => level)).toEqual(["ok", "ok"]);
  });

  it("is an error if no proxy has it", () => {
    const [first] = findings(view("proxy-1", { holder: null }), view("proxy-2", { holder: null }));
    expect([first?.level, first?.text]).toEqual(["error", expect.stringContaining(`no proxy has ${IP}`)]);
  });

  it("may be at a proxy that does not answer here", () => {
    const [first] = findings(view("proxy-1", { holder: null, problem: "the interface eth0 is not connected" }));
    expect(first).toMatchObject({
      level: "error",
      text: `it is not known which proxy has ${IP}: none that answers, and there is no answer from proxy-2`,
    });
  });

  it("is an error if its only claimant says that its machine cannot have it", () => {
    const silent = { problem: "the address helper does not answer. Start it on this machine" };
    const [first, ...others] = findings(view("proxy-1", silent), view("proxy-2", silent));
    expect([first?.level, first?.text]).toEqual(["error", expect.stringContaining(`no proxy has ${IP}`)]);
    expect(others.map(({ level }) => level)).toEqual(["warning", "warning"]);
    expect(joined(view("proxy-1", silent), view("proxy-2", silent))[0]).toMatchObject({ holder: null, doubted: [] });
  });

  it("belongs to the proxy that can have it, if two claim it", () => {
    const [address] = joined(view("proxy-1", { problem: "no" }), view("proxy-2", { holder: "proxy-2" }));
    expect(address).toMatchObject({ holder: "proxy-2", claimants: ["proxy-2"] });
  });

  it("shows that two proxies do not hear each other if both have it", () => {
    const [first] = findings(view("proxy-1"), view("proxy-2", { holder: "proxy-2" }));
    expect(first).toMatchObject({
      level: "warning",
      text: `several proxies have ${IP} at the same time, because they do not hear one another: proxy-1, proxy-2`,
      mend: "allow UDP between the gossip addresses of the proxies",
    });
  });

  it("is blamed on no stranger if two proxies have it, although each hears the machine of the other one", () => {
    const rival = "02:00:00:00:00:01";
    const both = joined(view("proxy-1", { rival }), view("proxy-2", { holder: "proxy-2", rival }));
    expect(both).toMatchObject([{ claimants: ["proxy-1", "proxy-2"], rivals: [] }]);
  });

  it("shows that proxies do not hear each other if they see different holders", () => {
    const [first] = findings(view("proxy-1"), view("proxy-2", { holder: null }));
    expect([first?.level, first?.mend]).toEqual(["warning", expect.stringContaining("allow UDP")]);
  });

  it("names the machine that could not take it over, with the reason", () => {
    const [first] = findings(view("proxy-1"), view("proxy-2", { problem: "this machine has no interface eth0" }));
    expect(first?.text).toBe(`the machine of proxy-2 could not take ${IP} over: this machine has no interface eth0`);
  });

  it.each(["proxy-1", null])(
    "shares one finding with others that a machine lacks for one reason (holder %s)",
    (holder) => {
      const problem = "the address helper does not answer. Start it on this machine";
      const withTwo = (one: View): View => ({
        ...one,
        addresses: (one.addresses ?? []).flatMap((first) => [first, { ...first, ip: "10.0.0.101/24" }]),
      });
      const found = findings(withTwo(view("proxy-1", { holder })), withTwo(view("proxy-2", { holder, problem })));
      expect(found.filter(({ level }) => level === "warning").map(({ text }) => text)).toEqual([
        `the machine of proxy-2 could not take ${IP}, 10.0.0.101/24 over: ${problem}`,
      ]);
    },
  );

  it("keeps its holder if a machine outside the cluster uses it, too", () => {
    const views = [view("proxy-1", { rival: "02:00:00:00:00:01" }), view("proxy-2")] as const;
    expect(joined(...views)).toMatchObject([{ holder: "proxy-1", claimants: ["proxy-1"], doubted: [], problems: [] }]);
    const [warning, holder] = findings(...views);
    expect(holder?.text).toBe(`proxy-1 has ${IP}`);
    expect([warning]).toMatchObject([
      {
        level: "warning",
        text: expect.stringContaining("another machine uses it besides proxy-1, with the hardware address 02:"),
        mend: expect.stringContaining("remove 10.0.0.100 from the machine with that hardware address"),
      },
    ]);
    expect(addressForecast(joined(...views), [TWO]).map(addressForecastText)).toEqual([
      `address ${IP}: proxy-2 would take it over about 200 ms after proxy-1`,
    ]);
  });

  it("names a node of the cluster that uses it, too, and gives no advice to remove it there", () => {
    const [warning] = findings(view("proxy-1", { rival: "02:00:00:00:00:01", rivalProxy: "proxy-3" }), view("proxy-2"));
    expect(warning).toMatchObject({
      text: expect.stringContaining("the machine of proxy-3 uses it besides proxy-1"),
      mend: expect.stringContaining("allow UDP"),
    });
  });

  it("is not mentioned by proxies of an earlier version", () => {
    const { addresses: _, ...older } = view("proxy-1");
    expect(joined(older)).toEqual([]);
  });
});

describe("the forecast for a floating address", () => {
  it("passes over a proxy whose certificate is rejected", () => {
    const [found] = addressForecast(joined(view("proxy-1"), view("proxy-2")), [TWO, parseNodeId("proxy-3")], [TWO]);
    expect(found?.next).toBe("proxy-3");
  });

  it("names the proxy that the others would choose", () => {
    const found = addressForecast(joined(view("proxy-1"), view("proxy-2")), [TWO]);
    expect(found).toEqual([{ ip: IP, holder: "proxy-1", next: "proxy-2", isSure: true }]);
    expect(found.map(addressForecastText)).toEqual([
      `address ${IP}: proxy-2 would take it over about 200 ms after proxy-1`,
    ]);
  });

  it("names no proxy that is offline", () => {
    const by = { by: "anna", atMs: 1, reason: "" };
    const offline = applyDecision(NO_DECISIONS, { type: "offline", node: TWO, last: false }, by);
    expect(withoutOffline([ONE, TWO], offline ?? NO_DECISIONS)).toEqual([ONE]);
    expect(withoutOffline([ONE, TWO], NO_DECISIONS)).toEqual([ONE, TWO]);
  });

  it("promises nothing for a machine of which its proxy has not said whether it can have it", () => {
    expect(addressForecast(joined(view("proxy-1")), [TWO]).map(addressForecastText)).toEqual([
      `address ${IP}: proxy-2 would take it over about 200 ms after proxy-1, unless its machine cannot have it: proxy-2 has not said`,
    ]);
  });

  it("names nobody if no machine can have it, and no time if nobody has it", () => {
    const problem = { problem: "this machine has no interface eth0" };
    const nowhere = joined(view("proxy-1", problem), view("proxy-2", problem));
    expect(addressForecast(nowhere, [ONE, TWO]).map(addressForecastText)).toEqual([
      `address ${IP}: no proxy would have it`,
    ]);
    const free = joined(view("proxy-1", { ...problem, holder: null }), view("proxy-2", { holder: null }));
    expect(addressForecast(free, [ONE, TWO]).map(addressForecastText)).toEqual([
      `address ${IP}: no proxy has it now, and proxy-2 would take it`,
    ]);
  });

  it("leaves it where it is if its holder lives, and names nobody whose machine could not have it", () => {
    const addresses = joined(view("proxy-1"), view("proxy-2", { problem: "no" }));
    expect(addressForecast(addresses, [ONE, TWO]).map(({ next }) => next)).toEqual(["proxy-1"]);
    expect(addressForecast(addresses, [TWO]).map(({ next }) => next)).toEqual([null]);
  });
});

it("the forecast says that the last proxy takes an address later", () => {
  const found = addressForecast(joined(view("proxy-1"), view("proxy-2")), [TWO]);
  expect(loneProxyTexts(found, [TWO], 3)).toEqual([expect.stringContaining("2 to 5 s later")]);
  expect(loneProxyTexts(found, [TWO, parseNodeId("proxy-3")], 3)).toEqual([]);
});
