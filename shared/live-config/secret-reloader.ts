/** Applies a changed secret to a running node. An invalid file changes nothing and is logged once. */
import type { Clock } from "../clock.ts";
import type { SecretSource } from "../config/settings/config.ts";
import { readSecretAgain } from "../config/read-secret.ts";
import type { Log } from "../log.ts";
import { SettledFile } from "../runtime/settled-file.ts";
import type { KeyRing } from "../signature/key-ring.ts";
import { TextInUse } from "../tls/text-in-use.ts";

export interface SecretWatchOptions {
  readonly source: SecretSource;
  readonly keys: KeyRing;
  readonly clock: Clock;
  readonly log: Log;
  /** Called after each look at the file, with the reason why it cannot be used; `null`: it can. */
  readonly onLook?: (problem: string | null) => void;
}

/** Returns a function that stops watching. An environment variable never changes, so there is nothing to watch then. */
export function watchSecret({ source, keys, clock, log, onLook }: SecretWatchOptions): () => Promise<void> {
  if (!("file" in source)) return () => Promise.resolve();
  const inUse = new TextInUse(source.file);
  const secret = new SettledFile<readonly Buffer[]>({
    paths: [source.file],
    unwatched: "cannot watch the file of the secret for changes: this node reads it at intervals instead",
    read: () => readSecretAgain(source.file),
    textOf: (found) => found.map((key) => key.toString("hex")).join(),
    use: ({ content, text }, isNew) => {
      onLook?.(content === null ? text : null);
      if (!isNew) return;
      if (content === null)
        return log.warn({ reason: text }, "the changed secret is not valid: this node keeps the previous keys");
      inUse.set(text);
      if (keys.replace(content)) log.info({ keys: keys.keyIds() }, "the node applied the changed keys of the secret");
    },
    pollMs: 1000,
    settledMs: 100,
    clock,
    log,
  });
  return async () => {
    inUse.close();
    await secret.stop();
  };
}
