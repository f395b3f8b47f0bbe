/** What all pools of a host share, in whichever thread they run. The main thread keeps it. */
import type { Clock } from "../../shared/clock.ts";
import { roomClaims, type ClaimRoom } from "./room-claims.ts";
import { ENTRIES, HANDOVERS, TRIALS } from "./turns.ts";
import { PoolTurns, type Turns } from "../../shared/runtime/queues/pool-turns.ts";

export type TurnKind = "handovers" | "trials" | "entries";

export interface AmongPools extends Readonly<Record<TurnKind, Turns>> {
  readonly claimRoom: ClaimRoom;
}

export const amongPoolsOf = (clock: Clock): AmongPools => ({
  handovers: new PoolTurns(HANDOVERS, clock),
  trials: new PoolTurns(TRIALS, clock),
  entries: new PoolTurns(ENTRIES, clock),
  claimRoom: roomClaims(clock),
});
