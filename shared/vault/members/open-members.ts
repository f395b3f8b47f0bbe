/** Connects to the members of a vault, with the secret and the certificates that are valid at that moment. */
import type { Clock } from "../../clock.ts";
import { readSecretAgain, readSecret } from "../../config/read-secret.ts";
import { textInUse } from "../../tls/text-in-use.ts";
import { isLoopback } from "../../net/address.ts";
import { systemSockets, type Sockets } from "../../net/sockets.ts";
import { ownAddresses } from "../../net/this-machine.ts";
import type { Random } from "../../random.ts";
import { KeyRing } from "../../signature/key-ring.ts";
import { TlsIdentity } from "../../tls/tls-identity.ts";
import { readTlsMaterial, type TlsMaterial } from "../../tls/tls-material.ts";
import { TlsSockets } from "../../tls/tls-sockets.ts";
import { parseMembersPlace, type MembersPlace } from "../members-place.ts";
import { MemberLink } from "./member-link.ts";
import { MembersVault } from "./members-vault.ts";

export interface OpenOptions {
  readonly clock: Clock;
  readonly random: Random;
}

/** Opens a text of `formatMembersPlace`. */
export const openMembersVault = (place: string, options: OpenOptions): MembersVault =>
  new MembersVault({ ...options, members: connectMembers(parseMembersPlace(place), options) });

/** The member of this machine comes first. */
export function connectMembers(place: MembersPlace, options: OpenOptions): readonly MemberLink[] {
  const { cluster, members } = place;
  const own = ownAddresses();
  const isHere = (host: string): boolean => isLoopback(host) || own.has(host);
  return members
    .toSorted((one, other) => Number(isHere(other.address.host)) - Number(isHere(one.address.host)))
    .map(
      ({ id, address }) =>
        new MemberLink({ ...options, member: id, cluster, address, prepare: () => prepare(place, options) }),
    );
}

async function prepare(
  { secret, tls }: MembersPlace,
  { clock }: OpenOptions,
): Promise<{ sockets: Sockets; keys: KeyRing }> {
  const keys = new KeyRing("file" in secret ? await keysOf(secret.file) : readSecret(secret, process.env), clock);
  if (tls === null) return { sockets: systemSockets, keys };
  const inUse = textInUse(tls.cert);
  const material = inUse === null ? await readTlsMaterial("control", tls) : (JSON.parse(inUse) as TlsMaterial);
  const options = { under: systemSockets, clock, names: "checked", onRefused: () => undefined } as const;
  return { sockets: new TlsSockets({ ...options, identity: new TlsIdentity(material) }), keys };
}

/** While the file is not valid, a node keeps its keys. */
const keysOf = (file: string): Promise<readonly Buffer[]> =>
  readSecretAgain(file).catch((error: unknown) => {
    const inUse = textInUse(file);
    if (inUse === null) throw error;
    return inUse.split(",").map((key) => Buffer.from(key, "hex"));
  });
