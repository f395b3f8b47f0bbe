/** Checks whether this machine could have each floating address and hand it over, besides what the view shows. */
import { floatingAddresses } from "../../../../shared/config/floating-addresses.ts";
import { bareIp } from "../../../../shared/net/floating-ip.ts";
import { betterInterfaces, isMissing, ownAddresses, type OwnAddress } from "./evidence/address-network.ts";
import { hasNft } from "../../takeover/address-program.ts";
import type { DoctorFacts } from "./evidence/facts.ts";
import { ok, warning, type FindingLine } from "../../../../proxy/status/findings/finding-line.ts";
import { viewLines } from "./view-lines.ts";

const SUBJECT = "addresses";

/** What this machine says of itself. */
export interface AddressMachine {
  /** Returns whether it has `nft`. */
  readonly hasProgram: () => boolean;
  readonly addresses: () => readonly OwnAddress[];
}

const THIS_MACHINE: AddressMachine = { hasProgram: hasNft, addresses: ownAddresses };

export function addressFindings(facts: DoctorFacts, machine: AddressMachine = THIS_MACHINE): readonly FindingLine[] {
  const well = facts.status.addresses.flatMap(({ ip, holder, claimants, doubted, able }) => [
    ...(holder !== null && claimants.length < 2 && doubted.length === 0 ? [ok(SUBJECT, `${holder} has ${ip}`)] : []),
    ...(able.some((proxy) => facts.own.has(proxy)) ? [ok(SUBJECT, `this machine could have ${ip}`)] : []),
  ]);
  return [...well, ...viewLines(facts, SUBJECT), ...machineFindings(facts, machine), ...movedFindings(facts, machine)];
}

/** A command only leads an address here. The machine must have it already, and a reboot may have removed it. */
function movedFindings({ config, own }: DoctorFacts, { addresses }: AddressMachine): readonly FindingLine[] {
  if (!config.proxies.some(({ id }) => own.has(id))) return [];
  const missing = floatingAddresses(config).filter((one) => one.on === null && isMissing(one, addresses()));
  return missing.map(({ ip }) =>
    warning(
      SUBJECT,
      `no interface of this machine has ${bareIp(ip)}, so clients get no answer while the command leads it here`,
      `unless a router translates the address, run ip addr add ${bareIp(ip)} dev lo, and add that to the network configuration`,
    ),
  );
}

/** Only the helper of a proxy needs an interface and `nft`, and none for addresses that a command moves. */
function machineFindings(
  { config, own }: DoctorFacts,
  { hasProgram, addresses }: AddressMachine,
): readonly FindingLine[] {
  const helped = floatingAddresses(config).flatMap(({ ip, on }) => (on === null ? [] : [{ ip, on }]));
  if (helped.length === 0 || !config.proxies.some(({ id }) => own.has(id))) return [];
  const misplaced = helped.flatMap(({ ip, on }) => {
    const better = betterInterfaces(ip, on, addresses()).join(" or ");
    const text = `${ip} is for the interface ${on}, but on this machine its network is at ${better}, so clients there do not find it`;
    return better === "" ? [] : [warning(SUBJECT, text, `let the configuration say on: ${better} for ${ip}`)];
  });
  if (hasProgram()) return misplaced;
  const text = "this machine has no program nft, so connections break when its proxy stops and an address moves";
  return [...misplaced, warning(SUBJECT, text, "install the package nftables on this machine")];
}
