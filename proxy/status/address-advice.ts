/** Says how to make a machine able to have a floating address, for each reason that its proxy gives. Pure. */
import { bareIp } from "../../shared/net/floating-ip.ts";

export interface AddressProblem {
  readonly ip: string;
  /** The interface; `null`: a command moves the address. */
  readonly on: string | null;
  readonly proxy: string;
  /** In the words of `address-status.ts`; a test compares the two. */
  readonly reason: string;
}

type Advice = (problem: AddressProblem) => string;

const ADVICE: readonly (readonly [reason: RegExp, advice: Advice])[] = [
  [
    /^the address helper does not answer/,
    ({ proxy }) =>
      `install the unit of the helper on that machine if it is missing (docs/addresses.md), and enable and start it: systemctl enable hotspare-addresses@${proxy} && systemctl restart hotspare-addresses@${proxy}`,
  ],
  [
    /^this machine has no interface/,
    ({ ip }) => `let the configuration name an interface for ${ip} that each proxy's machine has; ip link lists them`,
  ],
  [
    /^the interface .* is not connected$/,
    ({ on }) => `run ip link set ${on} up on that machine, and check the cable and the port of the switch`,
  ],
  [
    /^the interface .* hears none/,
    ({ on }) => `check the switch port, the VLAN and the uplink of ${on} on that machine`,
  ],
  [/has lost its own address/, ({ on }) => `give ${on} on that machine its own address again, and check DHCP`],
  [
    /^it belongs to this machine permanently/,
    ({ ip }) => `remove ${bareIp(ip)} from the network configuration of that machine, so that it can move`,
  ],
  [
    /^this proxy hears no other one/,
    () => "check the network between that machine and the other nodes and the vault, or start a host if none runs",
  ],
  [/^another machine has it/, ({ ip }) => rivalAdvice(ip)],
  [
    /^its command failed/,
    ({ ip, proxy }) =>
      `run the command in \`move\` on that machine, as the user of the proxy, with the arguments try ${bareIp(ip)} ${proxy}, and correct it until its exit code is 0. If it is 0 already, the command fails only with move in place of try, or under the unit of the proxy, which hides /home and lets it write only to /var/lib/hotspare`,
  ],
  [
    /^the system refuses it/,
    ({ on }) =>
      `check on that machine that the helper has CAP_NET_ADMIN, and that ${on} accepts addresses of this version`,
  ],
  [/^it is not known yet$/, () => "run hotspare doctor again in a few seconds, when the proxy has asked its helper"],
];

/**
 * Says what to do about another machine that uses the address.
 *
 * @param proxy of that machine; absent: it is not known as one of the cluster.
 */
export const rivalAdvice = (ip: string, proxy?: string): string =>
  proxy !== undefined
    ? `check the network between this machine and ${proxy}, and allow UDP between the gossip addresses of the proxies`
    : `remove ${bareIp(ip)} from the machine with that hardware address, or choose an address that is free`;

export function addressAdvice(problem: AddressProblem): string {
  const advice = ADVICE.find(([reason]) => reason.test(problem.reason))?.[1];
  return advice?.(problem) ?? `run hotspare doctor on the machine of ${problem.proxy}, which knows more`;
}
