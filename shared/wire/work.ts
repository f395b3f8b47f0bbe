/** Work of a host on one pool that takes long, such as a schema entry. */
import { Type, type Static } from "typebox";
import { Millis, Text } from "./message-fields.ts";

export const Work = Type.Object({
  /** What the host does: `runs schema entry orders`. */
  what: Text,
  forMs: Millis,
});
export type Work = Static<typeof Work>;

export const RUNS_ENTRY = "runs schema entry";

/** The only work that another host may have done already. */
export const APPLIES_JOURNAL = "applies the journal";

/** `runs schema entry orders for 40 s` */
export const workText = ({ what, forMs }: Work): string => `${what} for ${Math.round(forMs / 1000)} s`;

/** Whether the trouble of a pool is such a text. */
export const isWork = (trouble: string | null): trouble is string => /^\S+ runs .* for \d+ s$/s.test(trouble ?? "");

interface Entering {
  readonly host: string;
  readonly role: string;
  readonly work?: Work | undefined;
  /** Only a signed report has it. */
  readonly fence?: { readonly epoch: number } | null;
}

/** What a host does that takes long before it serves; `null`: none does. */
export function enteringText(hosts: readonly Entering[]): string | null {
  // A busy host reports its work for some time after another one has deposed it.
  const newest = Math.max(0, ...hosts.map(({ fence }) => fence?.epoch ?? 0));
  for (const { host, role, work, fence } of hosts)
    if (role === "taking-over" && work !== undefined && (fence?.epoch ?? newest) === newest)
      return `${host} ${workText(work)}`;
  return null;
}
