/** Creates a token for spaces or for an operator. It is shown once; the configuration contains only its hash. */
import { sha256 } from "../../../shared/hash.ts";
import type { OperatorRole } from "../../../shared/config/settings/operator-settings.ts";
import type { Right } from "../../../shared/config/settings/token-settings.ts";
import type { Random } from "../../../shared/random.ts";

export interface SpaceToken {
  readonly text: string;
  /** In hex. */
  readonly sha256: string;
}

/** A prefix by which scanners for leaked secrets can recognise tokens. */
const MARK = "hst_";
/** Too many for guessing, so a plain hash is enough. */
const BYTES = 32;

export function makeSpaceToken(random: Random): SpaceToken {
  const text = `${MARK}${random.bytes(BYTES).toString("base64url")}`;
  return { text, sha256: sha256(text) };
}

export interface TokenEntry {
  readonly id: string;
  readonly sha256: string;
  readonly spaces: readonly string[];
  readonly rights: readonly Right[];
}

/** Returns one entry of `tokens`, as a line of `hotspare.yaml`. */
export const tokenEntryText = ({ id, sha256, spaces, rights }: TokenEntry): string =>
  `- { id: "${id}", sha256: "${sha256}", spaces: ${JSON.stringify(spaces)}, rights: [${rights.join(", ")}] }`;

/** Returns one entry of `operators`, as a line of `hotspare.yaml`. */
export const operatorEntryText = (id: string, sha256: string, role: OperatorRole): string =>
  `- { id: "${id}", sha256: "${sha256}", role: ${role} }`;
