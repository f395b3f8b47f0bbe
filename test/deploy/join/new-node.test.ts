/** What `hotspare join` says about the addresses on its command line. */
import { expect, test } from "vitest";
import { NewNode } from "../../../deploy/cli/join/new-node.ts";

const HOST = { id: "host-d", listen: "10.0.0.4:7100", control: "10.0.0.4:7101", candidate: true };
const PROXY = { id: "proxy-4", listen: "10.0.0.4:80", admin: "10.0.0.4:8090", candidate: true, proxy: true } as const;

test.each([
  ["listen", HOST],
  ["control", HOST],
  ["advertise", HOST],
  ["admin", PROXY],
  ["gossip", PROXY],
])("an address without a port is named with its option --%s", (option, node) => {
  expect(() => new NewNode({ ...node, [option]: "10.0.0.4" }, "/etc/hotspare/hotspare.yaml")).toThrow(
    `--${option}: found 10.0.0.4, expected host:port`,
  );
});

test.each([
  [{ ...HOST, control: HOST.listen }, "--control: found 10.0.0.4:7100, expected another port than that of --listen"],
  [{ ...PROXY, admin: PROXY.listen }, "--admin: found 10.0.0.4:80, expected another port than that of --listen"],
  [{ ...HOST, control: "0.0.0.0:7101" }, "--control: found 0.0.0.0:7101, expected an address at which other machines"],
  [{ ...HOST, listen: "0.0.0.0:7100" }, /^--advertise: found 0.0.0.0:7100, .* Its default is --listen$/],
  [{ ...PROXY, admin: "0.0.0.0:8090" }, /^--gossip: found 0.0.0.0:8090, .* Its default is --admin$/],
])("the addresses of %j are refused before the token is used", (node, message) => {
  expect(() => new NewNode(node, "/etc/hotspare/hotspare.yaml")).toThrow(message);
});

test.each([
  [{ ...HOST, listen: "127.0.0.1:7100" }, expect.stringContaining("cannot reach 127.0.0.1:7100")],
  [{ ...HOST, listen: "127.0.0.1:7100", control: "127.0.0.1:7101" }, null],
  [{ ...HOST, listen: "0.0.0.0:7100", advertise: HOST.listen }, null],
  [{ ...PROXY, listen: "0.0.0.0:80", advertise: PROXY.listen, admin: "0.0.0.0:8090", gossip: PROXY.admin }, null],
])("only a loopback address beside one of the network is doubted: %j", (node, doubt: unknown) => {
  expect(new NewNode(node, "/etc/hotspare/hotspare.yaml").doubt).toEqual(doubt);
});
