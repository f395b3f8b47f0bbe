/**
 * The name of a claim in URLs: its token, and the job's id in letters that need no encoding there. Pure.
 */
import { Type, type Static } from "typebox";
import { SpaceName } from "../http/limits.ts";
import type { Lease } from "../../app/jobs/job-queue.ts";

const NAME = /^(\d{1,16})\.([A-Za-z0-9_-]{1,700})$/;

export const ClaimName = Type.String({ pattern: NAME.source, description: "`claim` of a claimed job" });
export const ClaimParams = Type.Object({ space: SpaceName, claim: ClaimName });

/** @param id of the job without its space. */
export const claimName = (id: string, token: number): string => `${token}.${Buffer.from(id).toString("base64url")}`;

export function readClaim({ space, claim }: Static<typeof ClaimParams>): Lease {
  const [, token, id = ""] = NAME.exec(claim) ?? [];
  return { id: `${space}/${Buffer.from(id, "base64url").toString()}`, token: Number(token) };
}
