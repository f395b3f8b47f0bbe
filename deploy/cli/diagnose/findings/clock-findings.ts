/** Checks whether clocks agree. No safety rule reads a clock, but signatures and people need them. Pure. */
import { TIME_WINDOW_MS } from "../../../../shared/wire/transport/message-server.ts";
import { respondingHosts, type DoctorFacts } from "./facts.ts";
import {
  passingError,
  orOk,
  trouble,
  underOne,
  warning,
  setClockOf,
  type FindingLine,
} from "../../../../proxy/status/findings/finding-line.ts";
import { refusingBy } from "./trust.ts";
import { viewLines } from "./view-lines.ts";

const SUBJECT = "clocks";

export const clockFindings = (facts: DoctorFacts): readonly FindingLine[] =>
  orOk([...apart(facts), ...viewLines(facts, SUBJECT)], SUBJECT, "the nodes' clocks agree with that of this machine");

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
