/** The keys of `drills`: failovers that the cluster makes on purpose. */
import { oneOf } from "./checks.ts";
import { calendarLine, timeZone } from "./schedule-checks.ts";
import { computed, inCommon, withDefault } from "./setting.ts";

export const DRILL_SETTINGS = inCommon(
  { since: "0.3.0" },
  {
    "drills.every": computed(calendarLine, "never", {
      text: "When the cluster makes a [failover on purpose](drills.md), if that is safe then.",
    }),
    "drills.zone": withDefault(timeZone, "UTC", { text: "Time zone of `drills.every`." }),
    "drills.kind": withDefault(oneOf("planned", "unplanned"), "planned", {
      text: "`planned`: a host hands its pools over. `unplanned`: it stands still without a word, and the proxies must replace it.",
    }),
  },
);
