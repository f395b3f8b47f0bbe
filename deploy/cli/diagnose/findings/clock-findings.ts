/** Checks whether clocks agree. No safety rule reads a clock, but signatures and people need them. Pure. */
import { TIME_WINDOW_MS } from "../../../../shared/wire/transport/message-server.ts";
import { spanText } from "../../../../shared/runtime/output/time-text.ts";
import { reportedPools, respondingHosts, type DoctorFacts } from "./evidence/facts.ts";
import {
  passingError,
  orOk,
  trouble,
  underOne,
  warning,
  setClockOf,
  type FindingLine,
} from "../../../../proxy/status/findings/finding-line.ts";
import { refusingBy } from "./evidence/trust.ts";
import { viewLines } from "./view-lines.ts";

const SUBJECT = "clocks";

export const clockFindings = (facts: DoctorFacts): readonly FindingLine[] =>
  orOk(
    [...apart(facts), ...viewLines(facts, SUBJECT), ...misdated(facts)],
    SUBJECT,
    "the nodes' clocks agree with that of this machine",
  );

/** A machine without a battery for its clock often begins to serve before it has asked a time server. */
function misdated(facts: DoctorFacts): readonly FindingLine[] {
  const pools = reportedPools(facts).filter(({ serving, clockStepMs }) => serving && clockStepMs !== undefined);
  return [...Map.groupBy(pools, ({ host }) => host)].map(([host, own]) => {
    const { pool, clockStepMs = 0 } = own[0] ?? {};
    const off = `${spanText(Math.abs(clockStepMs))} ${clockStepMs > 0 ? "earlier" : "later"}`;
    const text = `the clock of ${host} was set while it served ${own.map((one) => one.pool).join(", ")}. It dates commits ${off} than that clock, so events and --at miss them`;
    const move =
      own.length === 1 && facts.config.hosts.length > 1 ? `run hotspare switchover --pool ${pool}` : `restart ${host}`;
    return warning(SUBJECT, text, `if that clock is right now, ${move}`, { follows: [[trouble.clock(host)]] });
  });
}

/** Compares with this machine's clock, which is the wrong one if it differs from most others. */
function apart(facts: DoctorFacts): readonly FindingLine[] {
  const hosts = respondingHosts(facts).flatMap(({ host: { id }, clock }) => {
    const { offsetMs, errorMs } = clock ?? { offsetMs: 0, errorMs: 0 };
    const certainMs = Math.abs(offsetMs) - errorMs;
    if (certainMs <= facts.config.clock.offsetMs) return [];
    const text = `the clock of ${id} is ${Math.round(Math.abs(offsetMs))} ms ${offsetMs > 0 ? "ahead of" : "behind"} that of this machine`;
    return [{ id, text, isRejected: certainMs > TIME_WINDOW_MS }];
  });
  const proxies = refusingBy(facts, "clock").map(({ id }) => {
    const text = `the clocks of ${id} and this machine differ by more than ${TIME_WINDOW_MS / 1000} s`;
    return { id, text, isRejected: true };
  });
  const found = [...hosts, ...proxies];
  const asked = respondingHosts(facts).length + facts.proxies.filter(({ refusal }) => refusal === null).length;
  const agreeing = asked + proxies.length - found.length;
  const isOurs = found.length > agreeing;
  const findings = found.map(({ id, text, isRejected }) => {
    const mend = setClockOf(isOurs ? "this machine" : `the machine of ${id}`);
    const states = [trouble.clock(id)];
    return isRejected
      ? passingError(SUBJECT, `${text}: it rejects messages of commands`, mend, {
          states: [...states, trouble.node(id)],
        })
      : warning(SUBJECT, text, mend, { states });
  });
  const names = found.map(({ id }) => id).join(", ");
  const mend = isOurs
    ? agreeing === 0
      ? setClockOf("this machine")
      : COMPARE
    : setClockOf(`the machines of ${names}`);
  const text = `the clock of this machine differs from those of ${names}`;
  return underOne(warning(SUBJECT, text, mend, { states: [trouble.clocks] }), findings);
}

/** Some nodes agree with this machine and most do not, so that nobody here knows who is right. */
const COMPARE =
  "compare both with a time server: timedatectl, chronyc tracking. Set the clocks that are wrong, and enable NTP there";
