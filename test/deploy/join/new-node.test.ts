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
