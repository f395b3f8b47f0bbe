/** Makes the three new disks of the members a vault. Only `hotspare init` does that. */
import { HotspareError } from "../../errors.ts";
import type { MemberAccess } from "./member-link.ts";
import type { MemberDisk } from "./member-calls.ts";
import { distrustIn } from "./member-states.ts";

/**
 * Harmless if they are a vault already, and can be repeated after an interruption.
 * @throws {HotspareError} HS_VAULT_IO if one does not answer; HS_VAULT_UNSUITABLE if one has another disk than when the
 * vault was made, because the others may have the only copy.
 */
export async function formVault(members: readonly MemberAccess[]): Promise<void> {
  await Promise.all(members.map(({ tried }) => tried));
  requireAll(members);
  const disks = members.map(({ member, welcome }) => ({ member, disk: welcome.disk }));
  const known = members.flatMap(({ welcome }) => welcome?.configuration ?? []);
  if (known.length === members.length) return;
  const configuration = known[0] ?? { number: 1, disks: disks.toSorted(byMember) };
  const others = disks.filter(({ disk }) => !configuration.disks.some((entry) => entry.disk === disk));
  if (others.length > 0) {
    const names = others.map(({ member }) => member).join(" and ");
    const reason = `${names} had another disk when the vault was made. Bring it back, or run \`hotspare vault replace\``;
    throw new HotspareError("HS_VAULT_UNSUITABLE", { directory: "the members", reason });
  }
  for (const member of members) {
    const heard = await member.ask("form", { configuration }, { configuration: null });
    if (heard === null || "refused" in heard.answer || !heard.answer.isOk) silent(member);
  }
}

/** @throws {HotspareError} HS_VAULT_IO if one does not answer: a new vault needs all of them. */
export function requireAll<Access extends MemberAccess>(
  members: readonly Access[],
): asserts members is readonly (Access & { readonly welcome: NonNullable<Access["welcome"]> })[] {
  for (const member of members) if (member.welcome === null) silent(member);
}

const byMember = (one: MemberDisk, other: MemberDisk): number => (one.member < other.member ? -1 : 1);

function silent({ member, problem }: MemberAccess): never {
  // No start helps where a secret or a certificate is the reason.
  const advice =
    distrustIn(problem) === null
      ? `Start it: systemctl start --no-block hotspare-member@${member}, or without systemd hotspare member --id ${member}. If it was started already, hotspare doctor on its machine says what it lacks`
      : "Correct that, restart the member if you have changed its files, and run this command again";
  const reason = `${problem ?? "it does not answer"}. A new vault needs all its members. ${advice}`;
  throw new HotspareError("HS_VAULT_IO", { action: "use", name: `the member ${member}`, reason });
}
