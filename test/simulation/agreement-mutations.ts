/** Mistakes in how proxies exchange their views, and agree on a takeover. */
import type { Mutation } from "./mutation.ts";
import { QUIET } from "./swarm.ts";

/** What otherwise hides that a late proxy judges too early: it allows hosts more misses, and asks them less often. */
const UNFORGIVING = [
  {
    file: "proxy/core/health/timer-lag.ts",
    find: "return { level: Math.min(MAX_LEVEL, before.level + 1), changedMs: nowMs };",
    replace: "return before;",
  },
  {
    file: "proxy/core/health/host-health.ts",
    find: "isUsual(health) ? probeMomentMs(nowMs, intervals * settings.intervalMs, settings) : nextMs",
    replace: "nextMs",
  },
];

export const AGREEMENT_MUTATIONS: readonly Mutation[] = [
  {
    name: "merge views without versions",
    by: "cores",
    edits: [
      {
        file: "proxy/core/gossip/observation.ts",
        find: "  const lives = compareIncarnations(a, b);\n  if (lives !== 0) return lives > 0 ? a : b;\n",
        replace:
          "  if (a.beat >= 0) return b;\n  const lives = compareIncarnations(a, b);\n  if (lives !== 0) return lives > 0 ? a : b;\n",
      },
    ],
  },
  {
    name: "a lower life wins",
    by: "cores",
    edits: [
      {
        file: "proxy/core/gossip/observation.ts",
        find: "if (a.incarnation !== b.incarnation) return a.incarnation - b.incarnation;",
        replace: "if (a.incarnation !== b.incarnation) return b.incarnation - a.incarnation;",
      },
    ],
  },
  {
    name: "a new life does not go above what is said of the one before",
    by: "cores",
    edits: [
      {
        file: "proxy/core/gossip/gossip.ts",
        find: "if (lives > 0) return { ...own, incarnation: reported.incarnation + 1 };",
        replace: "if (lives > 0) return own;",
      },
    ],
  },
  {
    name: "what is forgotten can be brought back",
    by: "cores",
    edits: [
      {
        file: "proxy/core/gossip/observation.ts",
        find: "Number(a.content === null) - Number(b.content === null)",
        replace: "Number(b.content === null) - Number(a.content === null)",
      },
    ],
  },
  {
    name: "whoever is silent is forgotten too early",
    by: "cores",
    edits: [
      {
        file: "proxy/core/gossip/gossip.ts",
        find: "nowMs - (beatMs ?? awaitedMs) >= silentMs)",
        replace: "nowMs - (beatMs ?? awaitedMs) >= silentMs / 2)",
      },
    ],
  },
  {
    name: "a proxy writes under another's versions",
    by: "cores",
    edits: [
      {
        file: "proxy/core/gossip/gossip.ts",
        find: "    known.set(origin, after);\n",
        replace: "    known.set(origin, { ...after, version: Math.max(after.version, last?.version ?? 0) });\n",
      },
    ],
  },
  {
    name: "a vote counts for any fence",
    by: "plots",
    plot: "the primary dies, and a proxy that hears only of a late host is still against it when another loses sight of the next one",
    edits: [
      {
        file: "proxy/core/failover/quorum.ts",
        find: "  (observation.fence?.id ?? null) === fence &&\n",
        replace: "  (observation.fence?.id ?? fence) !== '' &&\n",
      },
    ],
  },
  {
    name: "silent proxies count as votes for",
    by: "plots",
    plot: "two of three proxies die, and the third is cut off from the primary",
    edits: [
      {
        file: "proxy/core/failover/quorum.ts",
        find: "const inFavour = voters.filter((voter) => !voter.isSilent && isFor(voter, fence));",
        replace: "const inFavour = voters.filter((voter) => voter.isSilent || isFor(voter, fence));",
      },
    ],
  },
  {
    name: "a majority of the proxies that live is enough",
    by: "plots",
    plot: "two of three proxies die, and the third is cut off from the primary",
    edits: [
      {
        file: "proxy/core/failover/quorum.ts",
        find: "Math.floor(voters.length / 2) + 1;",
        replace: "Math.floor((voters.length - silentVoters.length) / 2) + 1;",
      },
    ],
  },
  {
    name: "a proxy decides alone",
    by: "plots",
    plot: "one proxy is cut off from the primary",
    edits: [{ file: "proxy/core/failover/quorum.ts", find: "Math.floor(voters.length / 2) + 1;", replace: "1;" }],
  },
  {
    name: "what was missed of a host before it became primary is a vote against it",
    by: "plots",
    plot: "the primary dies, and a proxy that hears only of a late host is still against it when another loses sight of the next one",
    edits: [
      {
        file: "proxy/core/failover/primary-opinion.ts",
        find: "(workOf(owner, view) !== null || verdict.sinceMs < fenceSinceMs)",
        replace: "workOf(owner, view) !== null",
      },
      {
        file: "proxy/core/failover/primary-opinion.ts",
        find: "if (verdict.sinceMs >= fenceSinceMs)",
        replace: "if (verdict.sinceMs >= 0)",
      },
    ],
  },
  {
    name: "a standby's alive is ignored: that it answers is enough",
    by: "plots",
    plot: "two of three proxies die, and the third is cut off from the primary",
    edits: [
      {
        file: "proxy/core/failover/quorum.ts",
        find: '({ verdict }) => verdict === "down")',
        replace: '({ verdict }) => verdict !== "unsure")',
      },
      {
        file: "proxy/core/failover/quorum.ts",
        find: 'standbyVotes.some(({ verdict }) => verdict === "alive")',
        replace: 'standbyVotes.some(({ host }) => host === "")',
      },
    ],
  },
  {
    name: "nobody votes for the silent",
    by: "plots",
    plot: "two of three proxies die, then the primary",
    edits: [
      {
        file: "proxy/core/failover/quorum.ts",
        find: "const needsStandbys = own && missing > 0 && missing <= silent.length;",
        replace: "const needsStandbys = own && missing > 0 && missing < 0;",
      },
    ],
  },
  {
    name: "who is told of lives: no new beat is needed",
    by: "plots",
    plot: "three of five proxies are cut off from everybody, then the primary dies",
    edits: [
      {
        file: "proxy/core/gossip/observation.ts",
        find: "return lives > 0 || (lives === 0 && a.beat > b.beat);",
        replace: "return lives > 0 || (lives === 0 && a.beat >= b.beat);",
      },
      {
        file: "proxy/core/gossip/gossip.ts",
        find: "compareIncarnations(stamp, last) === 0 &&\n      stamp.beat > last.beat\n    )",
        replace: "compareIncarnations(stamp, last) === 0 && stamp.beat >= last.beat)",
      },
    ],
  },
  {
    name: "a beat that others tell of does not count",
    by: "plots",
    plot: "two proxies are cut off from each other, then both from the primary",
    edits: [
      {
        file: "proxy/core/gossip/gossip.ts",
        find: "(last === undefined || isFresher(after, last)))",
        replace: "(last === undefined || isFresher(after, last)) && origin === received.from)",
      },
    ],
  },
  {
    name: "a standby says down though the owner's file moves",
    by: "plots",
    plot: "two of three proxies die, nobody writes, and nobody reaches the primary",
    edits: [
      {
        file: "host/core/policy/standby-vote.ts",
        find: 'if (mark.type === "moved" && value.bootId',
        replace: 'if (mark.type === "unseen" && value.bootId',
      },
      {
        file: "host/core/policy/standby-vote.ts",
        find: 'mark.type === "still" || (idle &&',
        replace: 'mark.type !== "watched" || (idle &&',
      },
      {
        file: "host/core/policy/standby-vote.ts",
        find: 'if (inactivityOf(activity.ownerStatus, nowMs, rules.stillMs).type === "still") return',
        replace: 'if (inactivityOf(activity.ownerStatus, nowMs, rules.stillMs).type !== "unseen") return',
      },
    ],
  },
  {
    name: "a standby looks only at the owner's file, and asks nobody",
    by: "plots",
    plot: "two of three proxies die, the third is cut off from the primary, and that one from the share for a while",
    edits: [
      {
        file: "host/core/policy/standby-vote.ts",
        find: '  switch (type) {\n    case "serves":\n      return alive(finding, stillMs);',
        replace: '  switch (type) {\n    case "serves":\n      return down(finding, stillMs);',
      },
    ],
  },
  {
    name: "a primary that is asked about a newer fence believes that it is one",
    by: "hosts",
    // Primaries that sleep, are deposed, and wake while their successor sleeps.
    focus: (swarm) => ({
      ...swarm,
      hosts: 3,
      proxies: 2,
      runMs: 10_000,
      thinkMs: 400,
      faults: { ...QUIET, pauseMs: 300, longestPauseMs: 3_000, orderMs: 300, crashMs: 1_500 },
    }),
    edits: [{ file: "host/voting/standby-vote.ts", find: "    await pool.confirmLeadership();\n", replace: "" }],
  },
  {
    name: "a deadline judges before the process has read what arrived",
    by: "plots",
    plot: "the machines of all proxies are busy, so that each runs late again and again",
    edits: [
      {
        file: "shared/deadline.ts",
        find: "cancel = afterReadingOn(clock, judge);",
        replace: "judge();",
      },
      {
        file: "proxy/core/health/host-health.ts",
        find: "isPrompt(health.promptness, nowMs, settings);",
        replace: "health.backMs > nowMs;",
      },
      ...UNFORGIVING,
    ],
  },
];
