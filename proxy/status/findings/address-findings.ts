/** A floating address that no proxy has, one that a machine could not take over, and one that is used twice. Pure. */
import { AS_IF_CUT_OFF } from "../address-status.ts";
import { addressAdvice, rivalAdvice } from "../address-advice.ts";
import { isDisputed, rivalText, SAID_THERE, type AddressRival, type ClusterAddress } from "../address-view.ts";
import { bad, namesOf, sentence, step, warn, type Finding, type Step } from "./finding.ts";
import { passingError, trouble, warning, type FindingLine } from "./finding-line.ts";
import { mayBeCutOff, type Around, type JudgedView } from "./judged-view.ts";
import { COMPARE_MACHINES, isRefusing } from "./silent-findings.ts";

const SUBJECT = "addresses";
/** A route outlives the failure of the command that has set it. */
export const STILL_ROUTED =
  "it probably still leads to the proxy that had it last, if any has had it. hotspare events names that proxy, and clients get through only while it runs";
const LET_BEATS_PASS = "allow UDP between the gossip addresses of the proxies";
const OR_SECRET = "If it is allowed, one machine may have an old secret: compare them with hotspare secret show";
/** Healthy proxies seem silent or down, too, if the fault lies with the machine that asks. */
const OF_ASKER = { follows: [[trouble.tlsSwitch, trouble.stranger, trouble.network]] };

export function addressFindings(view: JudgedView, around: Around): readonly Finding[] {
  const { addresses, proxies } = view;
  const lost = addresses.filter(({ holder }) => holder === null);
  // A terminal names each machine once, below the last of the addresses that nobody has.
  const causesAfter = (address: ClusterAddress): readonly Finding[] => (address === lost.at(-1) ? unable(lost) : []);
  return [
    ...addresses.flatMap((address) => [
      ...disputed(address),
      ...address.rivals.map((rival) => usedTwice(address, rival)),
      ...(address.holder === null
        ? [...stranded(address, proxies, around), unheld(address, proxies, causesAfter(address))]
        : [...heldWithoutPools(address, view), ...heldOffline(address, proxies)]),
    ]),
    ...unable(addresses.filter(({ holder }) => holder !== null)),
    ...withoutBeats(addresses, proxies),
    ...proxies.filter(({ hasOldHelper }) => hasOldHelper).map(({ id }) => oldHelper(id)),
  ];
}

function oldHelper(proxy: string): Finding {
  const text = `the machine of ${proxy} still runs the old address helper`;
  const harm = "Its clients get no reset when an address moves away.";
  const advice = `restart the helper on that machine: systemctl restart hotspare-addresses@${proxy}`;
  return { ...warn(sentence(text), harm, stepOf(advice, "")), lines: [warning(SUBJECT, text, advice)] };
}

/** Only a command can see this, because it asks several proxies. */
function disputed(address: ClusterAddress): readonly Finding[] {
  if (!isDisputed(address)) return [];
  const { ip, holder, claimants, doubted } = address;
  const text =
    claimants.length > 1
      ? `several proxies have ${ip} at the same time, because they do not hear one another: ${claimants.join(", ")}`
      : `${holder} has ${ip}, but ${doubted.join(", ")} sees another holder`;
  const finding = warn(`The proxies disagree about ${ip}.`, sentence(text), stepOf(LET_BEATS_PASS, ""));
  return [{ ...finding, lines: [warning(SUBJECT, text, LET_BEATS_PASS)] }];
}

/** Gossip arrives and beats do not. A proxy with another configuration may not know of any address yet. */
function withoutBeats(addresses: JudgedView["addresses"], proxies: JudgedView["proxies"]): readonly Finding[] {
  if (addresses.some((address) => isDisputed(address))) return [];
  return (addresses[0]?.unheard ?? []).flatMap(({ by, of }) => {
    const own = proxies.find(({ id }) => id === by);
    const living = proxies.filter(
      ({ id, health, configHash }) => of.includes(id) && health === "up" && configHash === own?.configHash,
    );
    if (living.length === 0) return [];
    const text = `${by} gets no beats from ${namesOf(living)}`;
    const harm = "Proxies that do not hear one another take addresses from one another, which breaks connections";
    // Gossip goes on for a while after a secret was replaced.
    const [advice, more] = living.some((other) => rejectsKey(own, other))
      ? ["give their machines the same secret", "They have different keys: hotspare secret show names them"]
      : [LET_BEATS_PASS, OR_SECRET];
    const line = warning(SUBJECT, `${text}. ${harm}`, `${advice}. ${more}`);
    return [{ ...warn(`${text}.`, `${harm}.`, stepOf(advice, `${more}.`)), lines: [line] }];
  });
}

type Proxy = JudgedView["proxies"][number];

/** A node signs with its first key. */
function rejectsKey(receiver: Proxy | undefined, { keys }: Proxy): boolean {
  const signing = keys?.[0];
  return signing !== undefined && receiver?.keys?.includes(signing) === false;
}

function usedTwice({ ip }: ClusterAddress, rival: AddressRival): Finding {
  const { proxy, hardware, other } = rival;
  const machine = other === undefined ? `with the hardware address ${hardware}` : `of ${other}`;
  const advice = rivalAdvice(ip, other);
  const finding = warn(
    `Another machine uses ${ip}, too.`,
    `${proxy} has the address, but some clients may reach the machine ${machine}.`,
    stepOf(advice, "An address must belong to one machine alone."),
  );
  const text = `clients of ${ip} may reach the wrong machine: ${rivalText(rival)}`;
  return { ...finding, lines: [warning(SUBJECT, text, advice)] };
}

/** Returns one finding for all addresses that a machine cannot have for the same reason, and with the same cure. */
function unable(addresses: readonly ClusterAddress[]): readonly Finding[] {
  const all = addresses.flatMap(({ ip, on, problems }) =>
    problems.map(({ proxy, reason }) => ({ ip, proxy, reason, advice: addressAdvice({ ip, on, proxy, reason }) })),
  );
  const alike = Map.groupBy(all, ({ proxy, reason, advice }) => JSON.stringify([proxy, reason, advice]));
  return [...alike.values()].flatMap((group) => {
    const [first] = group;
    if (first === undefined) return [];
    const { proxy, reason, advice } = first;
    const ips = group.map(({ ip }) => ip).join(", ");
    const why = `The machine of ${proxy} cannot have ${group.length > 1 ? "them" : "it"}: ${reason}.`;
    const because = reason === SAID_THERE ? "" : sentence(reason);
    const line = warning(SUBJECT, `the machine of ${proxy} could not take ${ips} over: ${reason}`, advice);
    return { ...warn(`${proxy} could not take ${ips} over.`, why, stepOf(advice, because)), lines: [line] };
  });
}

/** The doctor compares the copies of the configuration, and has a line of its own for this. */
function heldWithoutPools(
  { ip, pool, holder }: ClusterAddress,
  { proxies, pools, self }: JudgedView,
): readonly Finding[] {
  const own = holder === self ? pools : proxies.find(({ id }) => id === holder)?.pools;
  if (pool !== null || !own) return [];
  const served = [...pools, ...proxies.flatMap((proxy) => proxy.pools ?? [])].filter(({ primary }) => primary !== null);
  const lacking = new Set(served.map(({ id }) => id)).difference(new Set(own.map(({ id }) => id)));
  if (lacking.size === 0) return [];
  const names = namesOf([...lacking].map((id) => ({ id })));
  const detail = `${holder} has the address, and its configuration lacks ${names}. Such requests get 404, or reach another pool.`;
  const compare = step("See which copy to change.", "", "hotspare doctor");
  return [bad(`Clients of ${ip} do not reach ${names}.`, detail, compare)];
}

/** An offline proxy hands its addresses over only if another one can take them. */
function heldOffline({ ip, holder }: ClusterAddress, proxies: JudgedView["proxies"]): readonly Finding[] {
  if (!proxies.some(({ id, offline = null }) => id === holder && offline !== null)) return [];
  const text = `${holder} is offline, and still has ${ip}`;
  const line = warning(SUBJECT, text, `do not stop ${holder} before another proxy has the address`);
  return [{ ...warn(`${text}.`, "Do not stop it before another proxy has the address."), lines: [line] }];
}

/** Returns why clients may reach nothing at an address that no command can move; `null`: all proxies run. */
export function strandedText(
  ip: string,
  proxies: readonly { readonly id: string; readonly health?: string }[],
): string | null {
  const down = proxies
    .filter(({ health }) => health === "down")
    .map(({ id }) => id)
    .join(" or ");
  return down === "" ? null : `clients reach nothing at ${ip} if it still leads to ${down}, which is down`;
}

/** A finding of its own, so that people who know of the failing command are told again. */
function stranded({ ip, on }: ClusterAddress, proxies: JudgedView["proxies"], around: Around): readonly Finding[] {
  const text = on === null ? strandedText(ip, proxies) : null;
  if (text === null) return [];
  const down = proxies.filter(({ health }) => health === "down");
  const steps = down.map(({ id }) => step(`Start ${id}.`, "On its machine:", around.startCommand("proxy", id)));
  const line = passingError(SUBJECT, text, "start that proxy, or repair the command of the address", OF_ASKER);
  return [{ ...bad(sentence(text), "No other proxy can move the address.", ...steps), lines: [line] }];
}

/**
 * One silent proxy has usually failed, and the other one takes its address. But if that one reaches no host either, the
 * silent one may serve.
 */
export const isHolderUnknown = (problems: readonly (string | null)[], proxies: JudgedView["proxies"]): boolean =>
  mayBeCutOff({ proxies }) || (problems.includes(AS_IF_CUT_OFF) && proxies.some(({ health }) => health !== "up"));

/** The machines that cannot have the address are a part of this finding. `listed`: what a terminal shows of them here. */
function unheld(address: ClusterAddress, proxies: JudgedView["proxies"], listed: readonly Finding[]): Finding {
  const causes = unable([address]);
  const [headline, harm] =
    address.on === null
      ? [`No proxy can move the address ${address.ip}.`, sentence(STILL_ROUTED)]
      : isHolderUnknown(
            address.problems.map(({ reason }) => reason),
            proxies,
          )
        ? [
            `It is not known which proxy has ${address.ip}.`,
            "Clients get through only if one of the silent proxies has it.",
          ]
        : [`No proxy has the address ${address.ip}.`, "Clients do not reach the cluster there."];
  // The other proxies answer with a refusal, so the network works.
  const isRefused = mayBeCutOff({ proxies }) && proxies.some(isRefusing);
  const steps = isRefused ? [COMPARE_MACHINES] : causes.flatMap((cause) => cause.steps);
  const finding = bad(headline, `${harm} ${causes[0]?.detail ?? ""}`, ...steps);
  return { ...finding, lines: [unheldLine(address, proxies), ...listed.flatMap(({ lines = [] }) => lines)] };
}

/** Returns the proxies that have said nothing of the address, and may have it. */
export function silentOn(
  { able, problems }: Pick<ClusterAddress, "able" | "problems">,
  proxies: readonly { readonly id: string }[],
): readonly string[] {
  const said = new Set([...able, ...problems.map(({ proxy }) => proxy)]);
  return proxies.map(({ id }) => id).filter((id) => !said.has(id));
}

function unheldLine(address: ClusterAddress, proxies: JudgedView["proxies"]): FindingLine {
  const { ip, on, able, problems } = address;
  const silent = silentOn(address, proxies);
  if (silent.length > 0) {
    const text = `it is not known which proxy has ${ip}: none that answers, and there is no answer from ${silent.join(", ")}`;
    return passingError(SUBJECT, text, "run hotspare doctor on the machines of the silent proxies, too", OF_ASKER);
  }
  const mend =
    problems.length > 0
      ? `repair one of the machines that could not take ${ip} over, as described there`
      : able.length > 0
        ? "let a host serve a pool: no proxy takes an address while it has none"
        : `start a proxy${on === null ? "" : ", and its helper: systemctl enable --now hotspare-addresses@<proxy>"}`;
  if (on === null) return passingError(SUBJECT, `no proxy can move ${ip}: ${STILL_ROUTED}`, mend, OF_ASKER);
  return passingError(SUBJECT, `no proxy has ${ip}, so clients do not reach the cluster there`, mend, OF_ASKER);
}

/** Takes the command from the end of the advice. */
function stepOf(advice: string, because: string): Step {
  const [, order = advice, command = null] = /^(.*): (systemctl .*)$/.exec(advice) ?? [];
  return step(sentence(order), because, command);
}
