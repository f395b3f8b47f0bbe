/** Measures requests, the vault and the lag once a minute for the graphs of the page, and requests more often for its picture. */
import type { Registry } from "prom-client";
import { rest, type Clock } from "../../shared/clock.ts";
import { isKnownLag, SAMPLE_MS, type DayHistory, type Measured } from "./day-history.ts";
import type { ProxyStatus } from "./proxy-status.ts";

export interface MeasureOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly status: () => ProxyStatus;
  /** The metrics of all processes that carry requests. */
  readonly metrics: () => Promise<Registry>;
  /** `look` gets each status that was measured, and `glance` is called at each count in between. */
  readonly attention: {
    readonly look: (status: ProxyStatus) => void;
    readonly glance: (status: () => ProxyStatus) => void;
  };
}

/** Each count asks all workers for their metrics. */
const COUNT_MS = 10_000;
const REQUESTS = "hotspare_proxy_requests_total";

/** Ends with the signal. */
export async function measureDay(history: DayHistory, options: MeasureOptions): Promise<void> {
  const { clock, signal, metrics } = options;
  for (let counts = 0; !signal.aborted; counts += 1) {
    const register = await metrics();
    history.count({ atMs: clock.monotonicMs(), requests: await sumOf(register, REQUESTS) });
    if (counts % (SAMPLE_MS / COUNT_MS) === 0) history.add(await measure(register, options));
    else options.attention.glance(options.status);
    await rest(clock, COUNT_MS, signal).catch(() => undefined);
  }
}

async function measure(register: Registry, { clock, status, attention }: MeasureOptions): Promise<Measured> {
  const [requests, refused, unanswered] = await Promise.all([
    sumOf(register, REQUESTS),
    sumOf(register, REQUESTS, ({ status }) => Number(status) >= 500),
    sumOf(register, "hotspare_proxy_failures_total"),
  ]);
  const failures = refused + unanswered;
  const now = status();
  attention.look(now);
  const { hosts, pools } = now;
  const writes = hosts.flatMap(({ vault, health }) => (vault?.ok && health === "up" ? (vault.latencyMs ?? []) : []));
  const lags = pools.flatMap(({ standbys }) => standbys.map(({ lagMs }) => lagMs)).filter(isKnownLag);
  return { atMs: clock.wallMs(), requests, failures, vaultMs: largest(writes), lagMs: largest(lags) };
}

type Labels = Readonly<Partial<Record<string, string | number>>>;

export async function sumOf(register: Registry, name: string, counts: (labels: Labels) => boolean = () => true) {
  const found = await register.getSingleMetric(name)?.get();
  return found?.values.reduce((sum, { value, labels }) => sum + (counts(labels) ? value : 0), 0) ?? 0;
}

const largest = (values: readonly number[]): number | null => (values.length === 0 ? null : Math.max(...values));
