/** Certificates from an authority in words: until when they are valid, and what helps if there is no new one. Pure. */
import type { ProxyNodeStatus } from "./status-view.ts";

type Issued = NonNullable<ProxyNodeStatus["issued"]>;

/** Proxies have the same ones, apart from a moment after each renewal. */
export function issuedTexts(all: Issued): readonly string[] {
  return [...Map.groupBy(all, ({ name }) => name)].map(([name, same]) => {
    const endMs = Math.min(...same.map((one) => one.endMs));
    return `certificate of ${name}: until ${new Date(endMs).toISOString().slice(0, 16).replace("T", " ")} UTC`;
  });
}

/** Such a problem begins with this key. */
const ISSUED = /^tls\.public\.acme: /;

interface Cure {
  readonly reason: RegExp;
  /** What to do, without a capital and a full stop. */
  readonly mend: string;
}

const CURES: readonly Cure[] = [
  {
    reason: /cannot keep certificates.*hangs$/,
    mend: "repair the disk of that folder, or name a folder on another one in tls.public.acme.folder",
  },
  {
    reason: /cannot keep certificates/,
    mend: "let the user of the proxy write into that folder, or name another one in tls.public.acme.folder",
  },
  {
    reason: /cannot be reached:.*(?:certificate|expired|not yet valid|self.signed|altnames)/i,
    mend: "set the clock of this proxy's machine, and check tls.public.acme.ca if the authority is a private one",
  },
  {
    reason: /cannot be reached/,
    mend: "let the proxies open connections to the authority, and check tls.public.acme.directory: they try again by themselves",
  },
  { reason: /rateLimited|rate limit|too many/i, mend: "wait: the proxies try again by themselves" },
  // A lookup that fails also says "refused", "timed out" or "CAA", so it comes before the cures for these words.
  {
    reason: /NXDOMAIN|no such host|no valid (?:A|IP)|could not resolve/i,
    mend: "make a DNS entry for the name that leads to the proxies",
  },
  {
    reason: /SERVFAIL|DNS problem|DNSSEC|\blookup \S+ on |\budp\b|:53\b|server misbehaving/i,
    mend: "repair the name servers of the domain, or the DNS resolver of a private authority: the authority cannot look the name up",
  },
  { reason: /\bCAA\b/, mend: "allow the authority in the CAA entry of the domain" },
  {
    reason: /refused|timeout|timed out|firewall|unreachable|no route|reset/i,
    mend: "open port 80 of each address to which the name leads, from the whole internet",
  },
  {
    reason: /invalid response|did not match|unauthorized|key authorization|404|403/i,
    mend: "remove from the DNS entry of the name each address that is not one of the proxies",
  },
  {
    reason: /expires? |expired/,
    mend: "look into the logs of the proxies for `no-certificate`: they should have replaced it",
  },
];

const ASK = "see what the authority says, and docs/tls.md: the proxies try again by themselves";

/** Returns what to do, by what the authority or the proxy says; `null`: the certificate is a file, or the problem is another one. */
export const certificateCure = (reason: string): string | null =>
  ISSUED.test(reason) ? (CURES.find((cure) => cure.reason.test(reason))?.mend ?? ASK) : null;
