/** Says in words why a host does not answer. A cause that is not known here is already a sentence of a proxy. */
import { NEVER_SERVED } from "../core/failover/primary-opinion.ts";

const WORDS: Readonly<Record<string, string>> = {
  refused: "refuses connections, so its process has ended",
  reset: "breaks connections",
  missed: "answers no probe",
  timeout: "answers late",
  unreachable: "cannot be reached",
  hung: "hangs in its main thread",
  "data-unreachable": "does not answer on its port for requests",
  starting: "is starting",
  "awaits-vault": "waits for its vault",
  stopping: "is stopping",
  storage: "cannot write to the vault, while another host can",
  clock: "has a wrong clock",
  certificate: "has a certificate that has expired or is rejected",
  rejected: "rejects messages of proxies",
  invalid: "sends answers that cannot be read",
};

export function causeText(cause: string, host = "it"): string {
  if (cause === NEVER_SERVED) return "the proxy has not yet seen any host serve it";
  if (cause.startsWith("not serving: ")) return `${host} has stopped serving it`;
  return Object.hasOwn(WORDS, cause) ? `${host} ${WORDS[cause]}` : cause;
}
