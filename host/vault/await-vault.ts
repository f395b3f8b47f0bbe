/** Opens the vault at a host's start, and waits for one that is not there yet, as a share that is mounted late. */
import { sleep, type Clock } from "../../shared/clock.ts";
import { deadline } from "../../shared/deadline.ts";
import { reasonOf } from "../../shared/errors.ts";
import type { Random } from "../../shared/random.ts";
import { NO_ANSWER } from "../../shared/wire/vault-outage.ts";
import { checkHostVault, mayAppear, type HostVault, type HostVaultLocation } from "./host-vault.ts";

export interface AwaitVaultOptions extends HostVaultLocation {
  readonly open: () => HostVault;
  /** A vault that is not there yet is waited for; else `awaitVault` fails. */
  readonly waits: boolean;
  /** Called with the reason, again and again while it waits. */
  readonly onWait: (reason: string) => void;
  readonly clock: Clock;
  readonly random: Random;
}

const RETRY_MS = 1000;
/** A share that takes longer to answer is told of. */
const PATIENCE_MS = 10_000;

/**
 * Opens the vault anew each time: what was opened before the share was mounted would take the empty folder below it for the
 * vault. @throws {HotspareError} what `checkHostVault` throws
 */
export async function awaitVault(options: AwaitVaultOptions): Promise<HostVault> {
  const { open, waits, onWait, clock, random } = options;
  // Members without a majority are slow before they fail, and at each attempt. Their reason says more than "no answer".
  let whySlow = NO_ANSWER;
  for (;;) {
    const vault = open();
    const beganMs = clock.monotonicMs();
    const cancel = deadline(clock, PATIENCE_MS, () => onWait(whySlow));
    try {
      await checkHostVault(vault, options, random);
      return vault;
    } catch (error) {
      await vault.close();
      if (!waits || !mayAppear(error)) throw error;
      onWait(reasonOf(error));
      whySlow = clock.monotonicMs() - beganMs < PATIENCE_MS ? NO_ANSWER : reasonOf(error);
    } finally {
      cancel();
    }
    await sleep(clock, RETRY_MS);
  }
}
