/** Finds the processes that listen at the addresses of nodes on this machine: who runs them, and whether they are stopped. */
import { availableParallelism, loadavg } from "node:os";
import type { Config } from "../../../shared/config/settings/config.ts";
import { onlyProcessWith, ownersOf, readListeners, stateOf } from "../cluster/machine/listening-processes.ts";
import type { MachineFacts, ProcessFacts } from "./findings/evidence/facts.ts";

/** Never throws. @param silent the nodes whose process matters; to find one takes a look at all processes. */
export function readMachine(
  config: Config,
  own: ReadonlySet<string>,
  silent: ReadonlySet<string> = new Set(),
): MachineFacts {
  const listeners = readListeners();
  const nodes = [
    ...config.hosts.map(({ id, control }) => ({ id, port: control.port })),
    ...config.proxies.map(({ id, gossip }) => ({ id, port: gossip.port })),
  ].filter(({ id }) => own.has(id));
  const found = nodes.flatMap(({ id, port }) => {
    const listener = listeners.find((one) => one.port === port);
    return listener === undefined ? [] : [{ node: id, ...listener }];
  });
  const owners = ownersOf(new Set(found.flatMap(({ node, inode }) => (silent.has(node) ? [inode] : []))));
  const processes = found.map(({ node, uid, inode }): ProcessFacts => {
    const pid = owners.get(inode) ?? (silent.has(node) ? onlyProcessWith(["proxy", "--id", node], uid) : null);
    return { node, uid, pid, state: pid === null ? null : stateOf(pid) };
  });
  return { processes, load: loadavg()[0] ?? 0, cores: availableParallelism() };
}
