/**
 * How long clients of one address wait when the machine that has it fails: with the floating addresses of Hotspare, and
 * with keepalived in front of the same proxies, at its default and as fast as it can be set. Real processes on machines
 * with a network of their own. After each fault it checks that the address has moved, and that the clients' machine
 * knows the new one. Needs root; without keepalived (`apt-get install keepalived`) it measures Hotspare alone.
 *
 * usage: node bench/addresses.ts [rounds, default 5] [hotspare, default or fastest; default: all]
 */
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { AddressCluster, type AddressShape, type Mover } from "../test/cluster/addresses/address-cluster.ts";

const [rounds, only] = [Number(process.argv[2] ?? 5), process.argv[3]];
/** Clients give an attempt up after this time, and send the next one. */
const ATTEMPT_MS = 100;
/** Longer than any contender needs: three advertisements of a second, and the check. */
const FAULT_MS = 6000;
/** Until the machine is calm again. */
const REST_MS = 6000;
/** Until a proxy that has just started knows how late beats come: it takes nothing over quickly before that. */
const KNOWN_MS = 40_000;

interface Settings {
  readonly global: string;
  readonly instance: string;
}

/** All settings that have a default keep it. */
const DEFAULT: Settings = { global: "", instance: "" };
/** Shorter intervals make two machines masters at once on a busy machine. Checks of a process run once a second at best. */
const FASTEST: Settings = {
  global: "vrrp_version 3",
  instance: "nopreempt\n advert_int 0.05\n garp_master_delay 0",
};

/** Takes the address away from a machine whose proxy does not answer. */
const keepalived =
  ({ global, instance }: Settings): Mover =>
  (address, machine, folder) => {
    const file = join(folder, `keepalived-${machine}.conf`);
    const check = `curl --silent --fail --max-time 0.5 http://127.0.0.1:8080/.well-known/hotspare/health`;
    const text = `global_defs { script_user root
 ${global} }
vrrp_script proxy { script "/usr/bin/${check}"
 interval 1
 timeout 1
 fall 1
 rise 1 }
vrrp_instance one { state BACKUP
 interface eth0
 virtual_router_id 7
 priority ${100 + 20 * Number(machine)}
 ${instance}
 virtual_ipaddress { ${address}/24 dev eth0 }
 track_script { proxy } }
`;
    writeFileSync(file, text);
    const pids = ["-p", join(folder, `ka-${machine}.pid`), "-r", join(folder, `ka-vrrp-${machine}.pid`)];
    return ["keepalived", "--dont-fork", "--log-console", "--log-detail", "--vrrp", "-f", file, ...pids];
  };

const sleep = (ms: number): Promise<void> => new Promise((resolve) => void setTimeout(resolve, ms));

interface Fault {
  readonly begin: (cluster: AddressCluster, at: string) => Promise<void> | void;
  readonly end: (cluster: AddressCluster, at: string) => Promise<void> | void;
  readonly restMs: number;
}

const FAULTS: Readonly<Record<string, Fault>> = {
  "proxy killed": {
    begin: (cluster, at) => cluster.signal("proxy", at, "SIGKILL"),
    end: (cluster, at) => cluster.start("proxy", at),
    restMs: KNOWN_MS,
  },
  "proxy paused": {
    begin: (cluster, at) => cluster.signal("proxy", at, "SIGSTOP"),
    end: (cluster, at) => cluster.signal("proxy", at, "SIGCONT"),
    restMs: REST_MS,
  },
  "cable pulled": {
    begin: (cluster, at) => cluster.lan.cut(at),
    end: (cluster, at) => cluster.lan.heal(at),
    restMs: REST_MS,
  },
};

/** Returns the machine to which the clients' machine sends packets for the address. */
function machineOfClients({ lan, addresses }: AddressCluster): string | null {
  const known = /lladdr (\S+)/.exec(lan.run("clients", "ip", "neigh", "show", addresses[0] ?? ""))?.[1];
  return ["1", "2", "3"].find((machine) => lan.addresses(machine).includes(`ether ${known} `)) ?? null;
}

/** @throws if the machine that has the address is not the one that clients use: the figures would mean nothing. */
function requireMoved(cluster: AddressCluster, holder: string, fault: string): void {
  const now = machineOfClients(cluster);
  if (now !== null && now !== holder && cluster.machinesWith().includes(now)) return;
  throw new Error(
    `${fault}: clients use machine ${now}, and ${cluster.machinesWith().join(" and ")} has the address; before: ${holder}`,
  );
}

async function measure(cluster: AddressCluster): Promise<ReadonlyMap<string, readonly number[]>> {
  const found = new Map<string, number[]>([["no fault", []]]);
  const longest = async (name: string, overMs: number): Promise<void> => {
    await sleep(overMs);
    found.set(name, [...(found.get(name) ?? []), Math.round((await cluster.figures()).longestMs)]);
  };
  cluster.startAll();
  await cluster.settled();
  await cluster.write({ attemptMs: ATTEMPT_MS, clients: 2 });
  await sleep(KNOWN_MS);
  for (let round = 0; round < rounds; round += 1) {
    for (const [fault, { begin, end, restMs }] of Object.entries(FAULTS)) {
      const [holder = ""] = await cluster.settled();
      await cluster.figures("begin");
      await longest("no fault", 1000);
      await cluster.figures("begin");
      await begin(cluster, holder);
      await longest(fault, FAULT_MS);
      requireMoved(cluster, holder, fault);
      await end(cluster, holder);
      await sleep(restMs);
    }
  }
  return found;
}

const contenders: readonly (readonly [id: string, name: string, shape: AddressShape])[] = [
  ["hotspare", "Hotspare", {}],
  ["default", "keepalived at its default", { mover: keepalived(DEFAULT) }],
  ["fastest", "keepalived at its fastest", { mover: keepalived(FASTEST) }],
];

for (const [id, name, shape] of contenders) {
  if (only !== undefined && only !== id) continue;
  if (shape.mover !== undefined && spawnSync("keepalived", ["--version"]).error !== undefined) continue;
  const cluster = new AddressCluster({ hostApart: true, ...shape });
  let keep = true;
  try {
    for (const [fault, all] of await measure(cluster)) {
      const sorted = all.toSorted((one, other) => one - other);
      const median = sorted[Math.floor(sorted.length / 2)];
      console.log(
        `${name}, ${fault}: longest wait of a write ${median} ms (median), ${sorted.at(-1)} ms (most) of ${all.length}`,
      );
    }
    keep = false;
  } finally {
    await cluster.end({ keep });
  }
}
