/** Which ports this machine gives to outgoing connections, as Linux says it. */
import { readFileSync } from "node:fs";
import type { OutgoingPorts } from "./findings/evidence/facts.ts";

const FOLDER = "/proc/sys/net/ipv4";

export function readOutgoingPorts(): OutgoingPorts | null {
  try {
    const read = (name: string): string => readFileSync(`${FOLDER}/${name}`, "utf8").trim();
    return parseOutgoingPorts(read("ip_local_port_range"), read("ip_local_reserved_ports"));
  } catch {
    return null;
  }
}

/** `32768 60999` and `7100-7121,8080`. */
export function parseOutgoingPorts(range: string, reserved: string): OutgoingPorts {
  const [first = 0, last = 0] = range.split(/\s+/).map(Number);
  const parts = reserved.split(",").filter((part) => part !== "");
  return {
    first,
    last,
    reserved: parts.map((part) => {
      const [from = 0, to = from] = part.split("-").map(Number);
      return [from, to];
    }),
  };
}
