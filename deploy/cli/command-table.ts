/** Every command, in the order of the help. */
import type { CommandEntry } from "./terminal/command.ts";

export const COMMANDS: readonly CommandEntry[] = [
  {
    name: "init",
    summary: "create what a cluster lacks: configuration, secret, vault",
    load: async () => (await import("./init/init.ts")).initCommand,
  },
  {
    name: "invite",
    summary: "create a token with which one machine can join",
    load: async () => (await import("./join/invite.ts")).inviteCommand,
  },
  {
    name: "join",
    summary: "make this machine a host or proxy of a cluster",
    load: async () => (await import("./join/join.ts")).joinCommand,
  },
  {
    name: "host",
    summary: "run one host",
    load: async () => (await import("./process/host.ts")).hostCommand,
  },
  {
    name: "proxy",
    summary: "run one proxy",
    load: async () => (await import("./process/proxy.ts")).proxyCommand,
  },
  {
    name: "member",
    summary: "keep a part of the vault on this machine",
    load: async () => (await import("./process/member.ts")).memberCommand,
  },
  {
    name: "up",
    summary: "run a whole cluster on this machine",
    load: async () => (await import("./run/up.ts")).upCommand,
  },
  {
    name: "status",
    summary: "show pools, hosts and proxies",
    load: async () => (await import("./diagnose/status.ts")).statusCommand,
  },
  {
    name: "dashboard",
    summary: "open the page on which the cluster is operated",
    load: async () => (await import("./run/dashboard.ts")).dashboardCommand,
  },
  {
    name: "doctor",
    summary: "find problems, and say how to fix them",
    load: async () => (await import("./diagnose/doctor.ts")).doctorCommand,
  },
  {
    name: "notify",
    summary: "show whom proxies tell when something needs a person, and try it",
    load: async () => (await import("./run/notify.ts")).notifyCommand,
  },
  {
    name: "simulate",
    summary: "predict which hosts would take over if nodes died now",
    load: async () => (await import("./takeover/simulate.ts")).simulateCommand,
  },
  {
    name: "support",
    summary: "collect the information for a support request",
    load: async () => (await import("./diagnose/support.ts")).supportCommand,
  },
  {
    name: "switchover",
    summary: "move a pool to another host without a failure",
    load: async () => (await import("./takeover/switchover.ts")).switchoverCommand,
  },
  {
    name: "failover",
    summary: "force a host to take a pool over",
    load: async () => (await import("./takeover/failover.ts")).failoverCommand,
  },
  {
    name: "drill",
    summary: "make a failover on purpose, if that is safe, and measure it",
    load: async () => (await import("./drill/drill.ts")).drillCommand,
  },
  {
    name: "drills",
    summary: "show the last twelve drills",
    load: async () => (await import("./drill/drills.ts")).drillsCommand,
  },
  {
    name: "pool",
    summary: "show pools, move them, add, export and attach them",
    load: async () => (await import("./pool/pool.ts")).poolCommand,
  },
  {
    name: "node",
    summary: "show nodes, take one offline, bring it back, remove it",
    load: async () => (await import("./node/node.ts")).nodeCommand,
  },
  {
    name: "jobs",
    summary: "show the jobs of a pool",
    load: async () => (await import("./jobs/jobs.ts")).jobsCommand,
  },
  {
    name: "maintenance",
    summary: "prevent automatic takeovers for a while",
    load: async () => (await import("./node/maintenance.ts")).maintenanceCommand,
  },
  {
    name: "reenrol",
    summary: "bring back a deposed host that waits for an operator",
    load: async () => (await import("./node/reenrol.ts")).reenrolCommand,
  },
  {
    name: "events",
    summary: "show what happened, and why",
    load: async () => (await import("./events/events.ts")).eventsCommand,
  },
  {
    name: "history",
    summary: "show every failover of a pool",
    load: async () => (await import("./events/history.ts")).historyCommand,
  },
  {
    name: "checkpoint",
    summary: "take a checkpoint now",
    load: async () => (await import("./vault/checkpoint.ts")).checkpointCommand,
  },
  {
    name: "import",
    summary: "import an existing SQLite file as the state of a new pool",
    load: async () => (await import("./import-export/import.ts")).importCommand,
  },
  {
    name: "restore",
    summary: "write a pool's state to a plain SQLite file",
    load: async () => (await import("./import-export/restore.ts")).restoreCommand,
  },
  {
    name: "sql",
    summary: "query the present or past state of a pool",
    load: async () => (await import("./import-export/sql.ts")).sqlCommand,
  },
  {
    name: "undo",
    summary: "put back what was deleted from a pool",
    load: async () => (await import("./import-export/undo/undo.ts")).undoCommand,
  },
  {
    name: "vault",
    summary: "check, verify, list or copy the vault",
    load: async () => (await import("./vault/vault.ts")).vaultCommand,
  },
  {
    name: "backup",
    summary: "show backups, or make a new cluster from them",
    load: async () => (await import("./backup/backup.ts")).backupCommand,
  },
  {
    name: "adopt",
    summary: "make the copy of a cluster a cluster of its own",
    load: async () => (await import("./backup/adopt.ts")).adoptCommand,
  },
  {
    name: "resume",
    summary: "let the jobs of such a copy begin",
    load: async () => (await import("./backup/resume.ts")).resumeCommand,
  },
  {
    name: "config",
    summary: "check, show, compare or change the configuration",
    load: async () => (await import("./config/config.ts")).configCommand,
  },
  {
    name: "secret",
    summary: "rotate or show the cluster's secret",
    load: async () => (await import("./config/secret.ts")).secretCommand,
  },
  {
    name: "token",
    summary: "create a token for spaces, or for an operator",
    load: async () => (await import("./init/token.ts")).tokenCommand,
  },
  {
    name: "upgrade",
    summary: "check or finish a rolling upgrade",
    load: async () => (await import("./upgrade/upgrade.ts")).upgradeCommand,
  },
  {
    name: "version",
    summary: "show the versions of this program and its runtime",
    load: async () => (await import("./run/version.ts")).versionCommand,
  },
];
