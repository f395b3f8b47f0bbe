/** Whether an outgoing connection may hold the port of a node of this machine just when that node starts. Pure. */
import type { DoctorFacts } from "./evidence/facts.ts";
import { warning, type FindingLine } from "../../../../proxy/status/findings/finding-line.ts";

const SUBJECT = "listeners";

export function portFindings({ config, own, outgoingPorts: range }: DoctorFacts): readonly FindingLine[] {
  if (range === null) return [];
  const isAtRisk = (port: number): boolean =>
    port >= range.first && port <= range.last && !range.reserved.some(([from, to]) => port >= from && port <= to);
  const nodes = [
    ...config.hosts.map(({ id, listen, control }) => ({ id, ports: [listen.port, control.port] })),
    ...config.proxies.map(({ id, listen, admin, gossip }) => ({ id, ports: [listen.port, admin.port, gossip.port] })),
  ];
  return nodes.flatMap(({ id, ports }) => {
    const atRisk = [...new Set(ports)].filter(isAtRisk);
    if (!own.has(id) || atRisk.length === 0) return [];
    const text = `${id} listens on ${atRisk.join(", ")}, and this machine gives ${range.first} to ${range.last} to outgoing connections: one may hold the port when ${id} starts`;
    const mend = `use ports below ${range.first}, or run sysctl -w net.ipv4.ip_local_reserved_ports=${atRisk.join(",")}`;
    return [warning(SUBJECT, text, mend)];
  });
}
