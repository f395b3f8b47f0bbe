/** A finding in a terminal: one result of the doctor, and how to fix the problem. */
export interface FindingLine extends Links {
  readonly level: "ok" | "warning" | "error";
  /** The checked subject, in a word or two. */
  readonly subject: string;
  readonly text: string;
  /** What to do; `null`: nothing. */
  readonly mend: string | null;
  /** Whether the error stays until the configuration, the secret, a certificate or the vault's mount is changed. */
  readonly stays: boolean;
}

/** How a finding hangs together with others, so that the doctor tells a cause from its consequences. */
export interface Links {
  /** The troubles that it states, by the names of `trouble`. */
  readonly states?: readonly string[];
  /** The finding follows from others if these state one trouble of each list. Within a list the deepest comes first. */
  readonly follows?: readonly (readonly string[])[];
  /** Whether the finding ends as soon as one of its causes does. */
  readonly endsWithOne?: boolean;
}

/** Names of troubles that several findings may have in common. */
export const trouble = {
  /** The node is not there for the others, or takes no messages from here. */
  node: (id: string): string => `node ${id}`,
  /** The process of the node has ended at its start, or nobody has started it. */
  unstarted: (node: string): string => `${node} did not start`,
  unwritable: (host: string): string => `${host} cannot write to the vault`,
  /** The machine of the host does not have the vault. */
  unmounted: (host: string): string => `no vault beside ${host}`,
  /** The host cannot take the pool over. */
  unable: (host: string, pool: string): string => `${host} cannot take ${pool} over`,
  /** Other nodes reject the certificate of this machine. */
  certificate: (machine: string): string => `the certificate of ${machine}`,
  /** Nodes run with another `tls.control` than their files have. */
  tlsSwitch: "a change of tls.control waits for restarts",
  /** The host was deposed in several pools, and waits for its enrolment. */
  fenced: (host: string): string => `${host} is fenced`,
  /** The disk with the data folder of the host is full. */
  disk: (host: string): string => `the disk of ${host}`,
  hungDisk: (host: string): string => `the disk of ${host} hangs`,
  hung: (host: string, pool: string): string => `${pool} hangs at ${host}`,
  /** The clock of the node differs from that of this machine. */
  clock: (node: string): string => `the clock of ${node}`,
  /** The program that the pool runs does not answer. */
  program: (pool: string): string => `the program of ${pool}`,
  /** The vault is older than the data of hosts. */
  behind: (pool: string): string => `the vault is behind in ${pool}`,
  /** No host can take the pool over. */
  heirless: (pool: string): string => `nobody can take ${pool} over`,
  /** Other nodes do not talk to this machine, because of its secret or its certificate. */
  stranger: "this machine is a stranger",
  /** Nothing outside this machine answers. */
  network: "this machine is cut off",
  /** The clocks of several nodes differ from that of this machine. */
  clocks: "clocks",
  /** The vault's member on this machine may not use its folder. */
  memberFolder: "the folder of this machine's member",
  /** No host can use the vault. */
  vault: "the vault is away",
  full: "the vault is full",
  maintenance: "maintenance",
  configuration: "the copies of the configuration differ",
} as const;

export const ok = (subject: string, text: string): FindingLine => ({
  level: "ok",
  subject,
  text,
  mend: null,
  stays: false,
});

export const warning = (subject: string, text: string, mend: string, links: Links = {}): FindingLine => ({
  level: "warning",
  subject,
  text,
  mend,
  stays: false,
  ...links,
});

/** An error that may pass by itself, or when a node is started. */
export const passingError = (subject: string, text: string, mend: string, links: Links = {}): FindingLine => ({
  level: "error",
  subject,
  text,
  mend,
  stays: false,
  ...links,
});

/** An error that stays until somebody changes something. */
export const lastingError = (subject: string, text: string, mend: string, links: Links = {}): FindingLine => ({
  ...passingError(subject, text, mend, links),
  stays: true,
});

/** Returns `findings`, or one that all is well if there are none. */
export const orOk = (findings: readonly FindingLine[], subject: string, text: string): readonly FindingLine[] =>
  findings.length > 0 ? findings : [ok(subject, text)];

/** Puts one finding before several that have the same cause. It follows from whatever explains all of them. */
export function underOne(lead: FindingLine, findings: readonly FindingLine[]): readonly FindingLine[] {
  if (findings.length < 2) return findings;
  const states = [lead.text, ...(lead.states ?? [])];
  const follows = findings.flatMap((one) => one.follows ?? [[]]);
  const level = findings.some((one) => one.level === "error") ? "error" : lead.level;
  return [{ ...lead, level, states, follows }, ...findings.map((one) => ({ ...one, follows: [[lead.text]] }))];
}

export const setClockOf = (machine: string): string =>
  `set the clock of ${machine} and enable NTP there: timedatectl, chronyc tracking`;
