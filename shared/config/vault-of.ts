/** Returns the place of the vault from the keys for a folder, for a bucket and for members. */
import { createHash } from "node:crypto";
import { dirname, join, resolve } from "node:path";
import type { NodeId, VaultId } from "../ids.ts";
import { formatAddress, type Address } from "../net/address.ts";
import { formatBucketUrl } from "../vault/bucket-url.ts";
import { formatMembersPlace, type MembersPlace } from "../vault/members-place.ts";
import type { ConfigValues } from "./config-values.ts";
import type { Config, VaultMember } from "./settings/config.ts";
import type { Section } from "./settings/section.ts";

const MEMBER_PORT = 7300;
/** A service can write nothing beside a configuration in `/etc`. */
const SERVICE_FOLDER = "/var/lib/hotspare";

/** @throws {HotspareError} HS_CONFIG_INVALID unless exactly one place is set. */
export function vaultOf(
  values: ConfigValues,
  vault: Section<"vault.">,
  nodes: Omit<MembersPlace, "members">,
): Config["vault"] {
  const { directory, s3, id, members, key } = vault;
  const { bucket, prefix } = s3;
  if (members !== null) {
    if (bucket !== null) throw values.conflict("vault.members", [], "members and a bucket", "one of the two");
    const folder = directory ?? usualFolder(values.file, "vault");
    const found = members.map((member, at) => memberOf(values, member, { at, folder }));
    refuseShared(values, found);
    const place = formatMembersPlace({ ...nodes, members: found });
    return { directory: place, id: id ?? idOf(nodes.cluster), members: found, key };
  }
  if (directory !== null && bucket !== null)
    throw values.conflict("vault.s3.bucket", [], "a folder and a bucket", "one of the two");
  if (directory !== null) return { directory, id, members: [], key };
  if (bucket !== null)
    return { directory: formatBucketUrl({ ...s3, bucket, prefix: prefix ?? "" }), id, members: [], key };
  throw values.conflict("vault.directory", [], "nothing", "a path, or vault.s3.bucket in its place");
}

/** Members know one another by the secret and their disks, so the id need not be written to every machine. */
const idOf = (cluster: string): VaultId =>
  createHash("sha256").update(`hotspare members ${cluster}`).digest("hex").slice(0, 32) as VaultId;

/** Returns where nodes of this machine keep something if the configuration does not say it. */
export const usualFolder = (file: string, name: string): string =>
  resolve(file.startsWith("/etc/") ? SERVICE_FOLDER : dirname(file), name);

function memberOf(
  values: ConfigValues,
  id: NodeId,
  { at, folder }: { readonly at: number; readonly folder: string },
): VaultMember {
  const host = values.entries("hosts").find((node) => node.id === id);
  const proxy = values.entries("proxies").find((node) => node.id === id);
  const address = host?.member ?? proxy?.member ?? usualAddress(host?.control ?? proxy?.gossip);
  if (address === null)
    throw values.conflict(
      "vault.members",
      [at],
      id,
      "an id of `hosts` or `proxies` in this file, also for a node that has joined",
    );
  return { id, address, folder: join(folder, id) };
}

const usualAddress = (reached: Address | undefined): Address | null =>
  reached === undefined ? null : { host: reached.host, port: MEMBER_PORT };

function refuseShared(values: ConfigValues, members: readonly VaultMember[]): void {
  const taken = members.map(({ address }) => formatAddress(address));
  const at = taken.findIndex((address, index) => taken.indexOf(address) !== index);
  const [found, twin] = [members[at], members[taken.indexOf(taken[at] ?? "")]];
  if (found === undefined || twin === undefined) return;
  const accepted = "members on three machines, or a `member` address of its own for each";
  throw values.conflict("vault.members", [at], `${found.id} and ${twin.id}, both at ${taken[at]}`, accepted);
}
