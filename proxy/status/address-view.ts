/** Joins what several proxies say of the floating addresses. Pure. */
import { bareIp } from "../../shared/net/floating-ip.ts";
import type { AddressStatus } from "./status-view.ts";

export interface ClusterAddress extends Omit<AddressStatus, "problem" | "rival" | "rivalProxy" | "unable"> {
  /** Proxies that say that they have it. Several do not hear one another. */
  readonly claimants: readonly string[];
  /** Proxies that name another holder than the one here: they do not hear one another. */
  readonly doubted: readonly string[];
  /** Proxies that say that their machine could have it. A proxy that is neither here nor in `problems` has not said. */
  readonly able: readonly string[];
  /** Machines that cannot have it now, by their proxy, with the reason. */
  readonly problems: readonly { readonly proxy: string; readonly reason: string }[];
  /** Other machines that use the address while a proxy has it. */
  readonly rivals: readonly AddressRival[];
}

export interface AddressRival {
  /** The proxy that has the address. */
  readonly proxy: string;
  /** The other machine's hardware address; `null`: only the machine of that proxy says it. */
  readonly hardware: string | null;
  /** The proxy of the other machine. Absent: the machine is not known as one of the cluster. */
  readonly other?: string;
}

export function rivalText({ proxy, hardware, other }: AddressRival): string {
  if (other !== undefined)
    return `the machine of ${other} uses it besides ${proxy}, or did so a few seconds ago, because the two do not hear each other`;
  const which = hardware === null ? "and hotspare doctor there says which" : `with the hardware address ${hardware}`;
  return `another machine uses it besides ${proxy}, ${which}`;
}

export const isDisputed = ({ holder, claimants, doubted }: ClusterAddress): boolean =>
  holder !== null && (claimants.length > 1 || doubted.length > 0);

/** What one proxy says. */
interface Told {
  readonly self?: string;
  readonly addresses?: readonly AddressStatus[];
}

/**
 * A proxy that no other can relieve still counts as the holder when its machine has lost the address, so the problem of
 * a machine refutes what anybody says of its proxy.
 *
 * @param chosen the view of the cluster that is shown; @param views all that answered, this one included.
 */
export function clusterAddresses(chosen: Told, views: readonly Told[]): readonly ClusterAddress[] {
  return (chosen.addresses ?? []).map(({ ip, on, pool, holder: named, unable = [], unheard = [] }) => {
    const told = views.flatMap(({ self = "", addresses = [] }) =>
      addresses.filter((address) => address.ip === ip).map((found) => ({ proxy: self, ...found })),
    );
    const problems = told.flatMap(({ proxy, problem }) => (problem === null ? [] : [{ proxy, reason: problem }]));
    const believed = (holder: string | null): string | null =>
      problems.some(({ proxy }) => proxy === holder) ? null : holder;
    const claimants = told.filter(({ proxy, holder }) => believed(holder) === proxy).map(({ proxy }) => proxy);
    const holder = believed(named) ?? claimants[0] ?? null;
    const heard = unable.filter((proxy) => proxy !== holder && told.every((one) => one.proxy !== proxy));
    return {
      ip,
      on,
      pool,
      holder,
      claimants,
      ...(unheard.length > 0 && { unheard }),
      doubted: told.filter((one) => believed(one.holder) !== holder).map(({ proxy }) => proxy),
      able: told.filter(({ problem }) => problem === null).map(({ proxy }) => proxy),
      problems: [...problems, ...heard.map((proxy) => ({ proxy, reason: SAID_THERE }))],
      rivals: strangers(
        told.flatMap(({ proxy, rival = null, rivalProxy: other }) =>
          rival === null ? [] : [{ proxy, hardware: rival, ...(other === undefined ? {} : { other }) }],
        ),
        claimants,
      ),
    };
  });
}

/** What a proxy says of its own machine, without a reason. */
export interface AddressAnswer {
  readonly proxy: string;
  /** Without its netmask. */
  readonly address: string;
  readonly isHeld: boolean;
  readonly isUsable: boolean;
  /** A machine outside the cluster uses it, too. */
  readonly hasRival: boolean;
}

type Configured = Pick<ClusterAddress, "ip" | "on" | "pool">;

/** Proxies that have an address at the same time hear one another's machines, which are no strangers. */
const strangers = (rivals: readonly AddressRival[], claimants: readonly string[]): readonly AddressRival[] =>
  claimants.length > 1 ? [] : rivals;

const NOTHING_SAID = { claimants: [], doubted: [], able: [], problems: [], rivals: [] } as const;

/** Adds the answers of proxies that have not said more, also to addresses of which no proxy has told. */
export function withAnswers(
  known: readonly ClusterAddress[],
  configured: readonly Configured[],
  answers: readonly AddressAnswer[],
): readonly ClusterAddress[] {
  const isMeant = ({ ip }: Configured, { address }: AddressAnswer): boolean => bareIp(ip) === address;
  const unknown = configured
    .filter((one) => !known.some(({ ip }) => ip === one.ip))
    .map(({ ip, on, pool }) => ({ ip, on, pool, holder: null, ...NOTHING_SAID }));
  return [...known, ...unknown].map((address: ClusterAddress) => {
    const said = new Set([...address.able, ...address.problems.map(({ proxy }) => proxy)]);
    const added = answers.filter((answer) => isMeant(address, answer) && !said.has(answer.proxy));
    const usable = added.filter(({ isUsable }) => isUsable);
    const unusable = added.filter(({ isUsable }) => !isUsable).map(({ proxy }) => proxy);
    const claimants = [...address.claimants, ...usable.filter(({ isHeld }) => isHeld).map(({ proxy }) => proxy)];
    const isRefuted = address.holder === null || unusable.includes(address.holder);
    const holder = isRefuted ? (claimants[0] ?? null) : address.holder;
    const others = claimants.filter((proxy) => proxy !== holder && !address.doubted.includes(proxy));
    const rivals = added.filter(({ hasRival }) => hasRival).map(({ proxy }) => ({ proxy, hardware: null }));
    return {
      ...address,
      holder,
      claimants,
      doubted: [...address.doubted, ...others],
      able: [...address.able, ...usable.map(({ proxy }) => proxy)],
      problems: [...address.problems, ...unusable.map((proxy) => ({ proxy, reason: SAID_THERE }))],
      rivals: strangers([...address.rivals, ...rivals], claimants),
    };
  });
}

export const SAID_THERE = "hotspare doctor on that machine says why";
