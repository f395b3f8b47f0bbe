/** Every invalid configuration is rejected, with line, key, the value found and the expected ones. */
import { describe, expect, it } from "vitest";
import { EXAMPLE, FILE, OPEN_SPACES, refusalOf } from "./example-config.ts";

interface Case {
  readonly text: string;
  readonly line: number;
  readonly key: string;
  readonly found: string;
  readonly accepted: string;
}

const swap = (from: string, to: string): string => {
  if (!EXAMPLE.includes(from)) throw new Error(`the example has no ${from}`);
  return EXAMPLE.replace(from, to);
};
const add = (text: string): string => `${EXAMPLE}${text}\n`;

const TWO_PROXIES = swap("hosts:", '  - { id: proxy-2, listen: "127.0.0.1:8081", admin: "127.0.0.1:8091" }\nhosts:');

const FLOATING = "addresses: [{ ip: 10.77.31.9/24, on: eth0 }]";
/** Proxies on two machines that listen on all addresses, at these ports. */
const openProxies = (one: number, other: number): string =>
  `${TWO_PROXIES.replace('"127.0.0.1:8080"', `"0.0.0.0:${one}", advertise: "10.77.31.1:${one}"`)
    .replace('"127.0.0.1:8081"', `"0.0.0.0:${other}", advertise: "10.77.31.2:${other}"`)
    .replace('"127.0.0.1:8090"', '"127.0.0.1:8090", gossip: "10.77.31.1:8092"')
    .replace('"127.0.0.1:8091"', '"127.0.0.1:8091", gossip: "10.77.31.2:8092"')}${OPEN_SPACES}`;

const CASES: Readonly<Record<string, Case>> = {
  "a floating address without a netmask": {
    text: add("addresses: [{ ip: 10.0.0.100, on: eth0 }]"),
    line: 9,
    key: "addresses[0].ip",
    found: "10.0.0.100",
    accepted: "10.0.0.100/24",
  },
  "a floating address that nobody can move": {
    text: add("addresses: [{ ip: 10.0.0.100/24 }]"),
    line: 9,
    key: "addresses[0].on",
    found: "nothing",
    accepted: "an interface (on) or a command (move)",
  },
  "a floating address that no machine can have": {
    text: add("addresses: [{ ip: 127.0.0.9/8, on: lo }]"),
    line: 9,
    key: "addresses[0].ip",
    found: "127.0.0.9/8",
    accepted: "an address with its netmask",
  },
  "a floating address of a node": {
    text: add("addresses: [{ ip: 10.0.0.1/24, on: eth0 }]").replace('"127.0.0.1:7100"', '"10.0.0.1:7100"'),
    line: 9,
    key: "addresses[0].ip",
    found: "10.0.0.1, which a node has",
    accepted: "an address that no machine has",
  },
  "a floating address that a pool has, too": {
    text:
      add(
        "addresses: [{ ip: fd00::1/64, on: eth0 }]\npools: [{ id: main, addresses: [{ ip: FD00:0::1/64, on: eth0 }] }]",
      ).replace("127.0.0.1:8080", '[::]:80", advertise: "10.0.0.1:80') + OPEN_SPACES,
    line: 10,
    key: "pools[0].addresses[0].ip",
    found: "fd00::1 again",
    accepted: "an address that no other entry has",
  },
  "a floating address at which a proxy does not listen": {
    text: add("addresses: [{ ip: 10.0.0.100/24, on: eth0 }]"),
    line: 5,
    key: "proxies[0].listen",
    found: "127.0.0.1:8080",
    accepted: "0.0.0.0:8080 or [::]:8080",
  },
  "a floating address that is the network's": {
    text: `${openProxies(80, 80)}${FLOATING.replace("31.9", "31.0")}`,
    line: 11,
    key: "addresses[0].ip",
    found: "10.77.31.0/24, the address of the network itself",
    accepted: "an address that one machine can have",
  },
  "a pool's floating address that is the broadcast address": {
    text: `${openProxies(80, 80)}pools: [{ id: main, ${FLOATING.replace("31.9/24", "31.255/20")} }]`,
    line: 11,
    key: "pools[0].addresses[0].ip",
    found: "10.77.31.255/20, the broadcast address of its network",
    accepted: "an address that one machine can have",
  },
  "a floating address between proxies with different ports": {
    text: `${openProxies(8080, 8081)}${FLOATING}`,
    line: 6,
    key: "proxies[1].listen",
    found: "0.0.0.0:8081",
    accepted: "0.0.0.0:8080, the port of proxy-1",
  },
  "a key that is missing": {
    text: swap("cluster: demo\n", ""),
    line: 1,
    key: "cluster",
    found: "nothing",
    accepted: "1 to 63",
  },
  "a whole section that is missing": {
    text: swap("vault: { directory: ./vault }\n", ""),
    line: 1,
    key: "vault.directory",
    found: "nothing",
    accepted: "a path",
  },
  "a folder and a bucket": {
    text: swap("{ directory: ./vault }", "{ directory: ./vault, s3: { bucket: abc } }"),
    line: 3,
    key: "vault.s3.bucket",
    found: "a folder and a bucket",
    accepted: "one of the two",
  },
  "an address of a store that has a path": {
    text: swap("{ directory: ./vault }", '{ s3: { bucket: abc, endpoint: "http://a/b" } }'),
    line: 3,
    key: "vault.s3.endpoint",
    found: "http://a/b",
    accepted: "an http or https URL of host and port alone",
  },
  "a misspelt section": {
    text: add("helth: { failures: 3 }"),
    line: 9,
    key: "helth",
    found: "an unknown key",
    accepted: "health",
  },
  "a misspelt key": {
    text: add("health:\n  failures: 3\n  intervall: 1s"),
    line: 11,
    key: "health.intervall",
    found: "an unknown key",
    accepted: "interval (did you mean it?)",
  },
  "a key that nobody can have meant": {
    text: add("health: { zebra: 1 }"),
    line: 9,
    key: "health.zebra",
    found: "an unknown key",
    accepted: "interval, timeout, failures, hang, grace",
  },
  "a duration without a unit": {
    text: add("cleanDelay: 600"),
    line: 9,
    key: "cleanDelay",
    found: "600",
    accepted: "a duration",
  },
  "a number out of its bounds": {
    text: add("replay: { attempts: 3 }"),
    line: 9,
    key: "replay.attempts",
    found: "3",
    accepted: "from 1 to 2",
  },
  "a fraction": {
    text: add("park: { requests: 1.5 }"),
    line: 9,
    key: "park.requests",
    found: "1.5",
    accepted: "whole number",
  },
  "a size without its unit": {
    text: add("park: { bytes: 256M }"),
    line: 9,
    key: "park.bytes",
    found: '"256M"',
    accepted: "MiB",
  },
  "an empty value": { text: add("cleanDelay:"), line: 9, key: "cleanDelay", found: "nothing", accepted: "a duration" },
  "a word that is none of the choices": {
    text: add("rejoin: never"),
    line: 9,
    key: "rejoin",
    found: '"never"',
    accepted: "auto or manual",
  },
  "a list where a mapping belongs": {
    text: add("health: [1]"),
    line: 9,
    key: "health",
    found: "a list",
    accepted: "a mapping",
  },
  "a mapping where a list belongs": {
    text: add("pools: { id: main }"),
    line: 9,
    key: "pools",
    found: "a mapping",
    accepted: "a list",
  },
  "a mapping where a value belongs": {
    text: add("rejoin: { a: 1 }"),
    line: 9,
    key: "rejoin",
    found: "a mapping",
    accepted: "auto or manual",
  },
  "an id that could not be a file name": {
    text: swap("host-a,", "../a,"),
    line: 7,
    key: "hosts[0].id",
    found: '"../a"',
    accepted: "a-z",
  },
  "an address without a port": {
    text: swap("127.0.0.1:7100", "127.0.0.1"),
    line: 7,
    key: "hosts[0].listen",
    found: '"127.0.0.1"',
    accepted: "host:port",
  },
  "a host without data": {
    text: swap(", data: ./data/host-a", ""),
    line: 7,
    key: "hosts[0].data",
    found: "nothing",
    accepted: "a path",
  },
  "no hosts": {
    text: EXAMPLE.slice(0, EXAMPLE.indexOf("hosts:")),
    line: 1,
    key: "hosts",
    found: "no hosts",
    accepted: "at least one",
  },
  "two hosts of one id": {
    text: swap("host-b", "host-a"),
    line: 8,
    key: "hosts[1].id",
    found: "host-a of both host host-a and host host-a",
    accepted: "no other node",
  },
  "a host named as a proxy": {
    text: swap("id: host-b", "id: proxy-1"),
    line: 8,
    key: "hosts[1].id",
    found: "proxy proxy-1 and host proxy-1",
    accepted: "no other node",
  },
  "two listeners on one address": {
    text: swap("127.0.0.1:7111", "127.0.0.1:7100"),
    line: 8,
    key: "hosts[1].control",
    found: "127.0.0.1:7100 of both host host-a and host host-b",
    accepted: "no other listener",
  },
  "proxies on several machines, one of which gossips on loopback": {
    text: TWO_PROXIES.replaceAll(/listen: "127.0.0.1:808(\d)"/g, 'listen: "10.0.0.$1:80"'),
    line: 5,
    key: "proxies[0].gossip",
    found: "127.0.0.1:8090",
    accepted: "an address at which the proxies on other machines reach this one",
  },
  "spaces that other machines reach, and that nothing guards": {
    text: swap('"127.0.0.1:8080"', '"10.0.0.1:80"'),
    line: 1,
    key: "tokens",
    found: "none, and other machines reach the spaces of pool main at 10.0.0.1:80 (proxy-1)",
    accepted: "`hotspare token` makes",
  },
  "two tokens of one name": {
    text: add(
      "tokens:\n  - { id: a, sha256: none, spaces: b, rights: read }\n  - { id: a, sha256: none, spaces: c, rights: read }",
    ),
    line: 11,
    key: "tokens[1].id",
    found: "a of both token a and token a",
    accepted: "no other token",
  },
  "a token in the place of its hash, which is not shown": {
    text: add("tokens: [{ id: a, sha256: not-a-hash, spaces: a, rights: read }]"),
    line: 9,
    key: "tokens[0].sha256",
    found: "another text, which is not shown",
    accepted: "64 hexadecimal digits",
  },
  "the address of a page in the place of its origin": {
    text: add("cors: https://app.example/shop"),
    line: 9,
    key: "cors",
    found: "https://app.example/shop",
    accepted: "an origin such as https://app.example",
  },
  "two nodes reached at one address": {
    text: EXAMPLE.replaceAll(/(listen: "127.0.0.1:71\d0")/g, '$1, advertise: "10.0.0.1:80"'),
    line: 8,
    key: "hosts[1].advertise",
    found: "10.0.0.1:80 of both host host-a and host host-b",
    accepted: "no other node",
  },
  "a wildcard that nobody can reach": {
    text: swap("127.0.0.1:7100", "0.0.0.0:7100"),
    line: 7,
    key: "hosts[0].advertise",
    found: "0.0.0.0:7100",
    accepted: "other machines",
  },
  "data inside the vault": {
    text: swap("./data/host-a", "./vault/a"),
    line: 7,
    key: "hosts[0].data",
    found: "/cluster/vault/a",
    accepted: "outside the vault",
  },
  "data inside the host's own mount of the vault": {
    text: swap("./data/host-a", "/mnt/v/../v/a, vault: /mnt/v"),
    line: 7,
    key: "hosts[0].data",
    found: "/mnt/v/a",
    accepted: "outside the vault /mnt/v",
  },
  "a backup inside the folder of a server": {
    text: add("pools: [{ id: main, run: ./server, data: /srv/shop }]\nbackup: [{ to: /srv/shop/backups }]"),
    line: 10,
    key: "backup[0].to",
    found: "/srv/shop/backups",
    accepted: "outside /srv/shop",
  },
  "a pool with an application and a server": {
    text: add("pools: [{ id: main, app: ./app.ts, run: ./server, data: /srv/shop }]"),
    line: 9,
    key: "pools[0].app",
    found: "./app.ts beside run",
    accepted: "one of the two",
  },
  "a server's data folder that contains that of a host": {
    text: add("pools: [{ id: main, run: ./server, data: . }]"),
    line: 9,
    key: "pools[0].data",
    found: "/cluster, which contains /cluster/data/host-a/pools",
    accepted: "If the database lies beside the code, move it",
  },
  "a server's data folder in that of a host": {
    text: add("pools: [{ id: main, run: ./server, data: ./data/host-b/pools/main }]"),
    line: 9,
    key: "pools[0].data",
    found: "which lies in /cluster/data/host-b/pools",
    accepted: "nothing but the server's data",
  },
  "two servers with one data folder": {
    text: add(
      "pools: [{ id: main, run: ./a, data: ./shop }, { id: blog, run: ./b, data: ./shop, routes: [{ path: /b }] }]",
    ),
    line: 9,
    key: "pools[1].data",
    found: "/cluster/shop",
    accepted: "apart from /cluster/shop, which pool main has",
  },
  "a server's data folder around that of another": {
    text: add(
      "pools: [{ id: main, run: ./a, data: ./a/b }, { id: blog, run: ./b, data: ./a, routes: [{ path: /b }] }]",
    ),
    line: 9,
    key: "pools[1].data",
    found: "/cluster/a",
    accepted: "apart from /cluster/a/b",
  },
  "a server's data folder in the vault": {
    text: add("pools: [{ id: main, run: ./server, data: ./vault/shop }]"),
    line: 9,
    key: "pools[0].data",
    found: "/cluster/vault/shop, which lies in /cluster/vault",
    accepted: "nothing but the server's data",
  },
  "a server's data folder that contains the disk of a member": {
    text: add("pools: [{ id: main, run: ./server, data: /srv }]")
      .replace("{ directory: ./vault }", "{ directory: /srv/vault, members: [host-a, host-b, proxy-1] }")
      .replace("7111", '7111", member: "127.0.0.1:7301')
      .replace("8090", '8090", member: "127.0.0.1:7302'),
    line: 9,
    key: "pools[0].data",
    found: "/srv, which contains /srv/vault/host-a",
    accepted: "nothing but the server's data",
  },
  "two hosts of one machine on one data folder": {
    text: swap("./data/host-b", "./data/host-a"),
    line: 8,
    key: "hosts[1].data",
    found: "both host host-a and host host-b",
    accepted: "no other host",
  },
  "a preferred host that does not exist": {
    text: add("pools: [{ id: main, preferred: [host-c] }]"),
    line: 9,
    key: "pools[0].preferred",
    found: "host-c",
    accepted: "host-a, host-b",
  },
  "a preferred host that may not be primary": {
    text: `${swap("./data/host-a", "./data/host-a, candidate: false")}pools: [{ id: main, preferred: [host-a] }]`,
    line: 9,
    key: "pools[0].preferred",
    found: "host-a",
    accepted: "host-b",
  },
  "two pools of one id": {
    text: add("pools:\n  - { id: a }\n  - { id: a, routes: [{ path: /a }] }"),
    line: 11,
    key: "pools[1].id",
    found: "pool a",
    accepted: "no other pool",
  },
  "two pools for the same requests": {
    text: add("pools:\n  - { id: one, routes: [{ path: /x }] }\n  - { id: two, routes: [{ path: /x/ }] }"),
    line: 11,
    key: "pools[1].routes[0].path",
    found: "/x of both pool one and pool two",
    accepted: "no other route",
  },
  "a route with parts that a client may write otherwise": {
    text: add("pools: [{ id: a, routes: [{ path: /a/../b }] }]"),
    line: 9,
    key: "pools[0].routes[0].path",
    found: '"/a/../b"',
    accepted: "begins with /",
  },
  "a pattern of paths whose bodies are passed on": {
    text: add("replay: { stream: /uploads/** }"),
    line: 9,
    key: "replay.stream",
    found: '"/uploads/**"',
    accepted: "/uploads, which includes every path below it",
  },
  "a module that looks like a package": {
    text: add("pools: [{ id: a, app: app.ts }]"),
    line: 9,
    key: "pools[0].app",
    found: '"app.ts"',
    accepted: "./",
  },
  "requests that wait longer than their keys live": {
    text: add("park: { wait: 20m }"),
    line: 1,
    key: "idempotency.proxy",
    found: "10m",
    accepted: "more than park.wait, which is 20m",
  },
  "a certificate without a key": {
    text: add("tls:\n  data: { cert: node.crt }"),
    line: 10,
    key: "tls.data.key",
    found: "nothing",
    accepted: "needs both cert and key",
  },
  "a CA alone": {
    text: add("tls: { public: { ca: ca.crt } }"),
    line: 9,
    key: "tls.public.cert",
    found: "nothing",
    accepted: "needs both cert and key",
  },
  "gossip on an admin address that has TLS by itself": {
    text: `${TWO_PROXIES}tls: { admin: { cert: a, key: b } }`,
    line: 5,
    key: "proxies[0].gossip",
    found: "other TLS than tls.control",
    accepted: "a gossip address of its own",
  },
  "gossip on an admin address that trusts another CA": {
    text: `${TWO_PROXIES}tls: { admin: { cert: a, key: b, ca: c }, control: { cert: a, key: b, ca: d } }`,
    line: 5,
    key: "proxies[0].gossip",
    found: "other TLS than tls.control",
    accepted: "same ca",
  },
  "a hook at a moment that there is not": {
    text: add("hooks: [{ on: failover, command: [true] }]"),
    line: 9,
    key: "hooks[0].on",
    found: '"failover"',
    accepted: "before-handover, primary, fenced, standby, offline",
  },
  "a hook at no moment": {
    text: add("hooks: [{ on: [], command: [sh] }]"),
    line: 9,
    key: "hooks[0].on",
    found: "a list",
    accepted: "one of before-handover",
  },
  "a hook that would need a shell": {
    text: add('hooks: [{ on: primary, command: "ip addr add" }]'),
    line: 9,
    key: "hooks[0].command",
    found: '"ip addr add"',
    accepted: "the program first",
  },
  "a hook that does nothing": {
    text: add("hooks:\n  - { on: primary, command: [sh] }\n  - { on: primary }"),
    line: 11,
    key: "hooks[1].command",
    found: "nothing",
    accepted: "a command or a url",
  },
  "a hook that is a command and a webhook": {
    text: add("hooks: [{ on: primary, command: [sh], url: https://example.org }]"),
    line: 9,
    key: "hooks[0].url",
    found: "command and url",
    accepted: "one of the two",
  },
  "a webhook that nobody could verify": {
    text: add("hooks: [{ on: primary, url: https://example.org }]"),
    line: 9,
    key: "hooks[0].secret.file",
    found: "nothing",
    accepted: "secret.file or secret.env",
  },
  "a webhook with two keys": {
    text: add("hooks: [{ on: primary, url: https://example.org, secret: { file: a, env: B } }]"),
    line: 9,
    key: "hooks[0].secret.env",
    found: "secret.file and secret.env",
    accepted: "one of the two",
  },
  "a command with a key": {
    text: add("hooks: [{ on: primary, command: [sh], secret: { env: B } }]"),
    line: 9,
    key: "hooks[0].secret.file",
    found: "a secret beside a command",
    accepted: "beside a url",
  },
  "a webhook that anybody on the way could read": {
    text: add("hooks: [{ on: primary, url: http://example.org/, secret: { env: B } }]"),
    line: 9,
    key: "hooks[0].url",
    found: "not shown",
    accepted: "an https URL",
  },
  "a hook of a pool that there is not": {
    text: add("hooks: [{ on: primary, command: [sh], pools: [main, shop] }]"),
    line: 9,
    key: "hooks[0].pools",
    found: "shop",
    accepted: "pools that there are: main",
  },
  "a hook that may take for ever": {
    text: add("hooks: [{ on: primary, command: [sh], timeout: 0 }]"),
    line: 9,
    key: "hooks[0].timeout",
    found: "0",
    accepted: "a duration (ms, s, m, h, d) from 100ms to 10m",
  },
  "a variable that is not set": {
    text: swap("./vault", '"${VAULT}"'),
    line: 3,
    key: "vault.directory",
    found: "${VAULT}, which is not set",
    accepted: "${VAULT:-default}",
  },
  "a placeholder that never ends": {
    text: swap("./vault", '"${VAULT"'),
    line: 3,
    key: "vault.directory",
    found: "${VAULT",
    accepted: "${NAME}",
  },
  "a home folder as a shell has it": {
    text: swap("./vault }", "~/vault }"),
    line: 3,
    key: "vault.directory",
    found: "~/vault",
    accepted: "${HOME}/vault",
  },
  "a variable as a shell has it": {
    text: swap("./vault }", "$HOME/vault }"),
    line: 3,
    key: "vault.directory",
    found: "$HOME/vault",
    accepted: "${HOME}/vault",
  },
  "a folder of Windows": {
    text: swap("./vault }", "'C:\\vault' }"),
    line: 3,
    key: "vault.directory",
    found: "C:",
    accepted: "a path of this system",
  },
  "a share of Windows": {
    text: swap("./vault }", String.raw`'\\server\share' }`),
    line: 3,
    key: "vault.directory",
    found: "server",
    accepted: "a path of this system",
  },
  "the URL of a folder": {
    text: swap("./vault }", "file:///srv/vault }"),
    line: 3,
    key: "vault.directory",
    found: "file:///srv/vault",
    accepted: "/srv/vault, without file://",
  },
  "a bucket in the place of a folder": {
    text: swap("./vault }", "s3://my-bucket/x }"),
    line: 3,
    key: "vault.directory",
    found: "s3://my-bucket/x",
    accepted: "a folder, or vault.s3.bucket: my-bucket in its place",
  },
  "a bucket in the place of a host's mount": {
    text: swap("./data/host-a", "./data/host-a, vault: s3://my-bucket"),
    line: 7,
    key: "hosts[0].vault",
    found: "s3://my-bucket",
    accepted: "a folder, or vault.s3.bucket: my-bucket",
  },
  "data in a bucket": {
    text: swap("./data/host-a", "s3://my-bucket/a"),
    line: 7,
    key: "hosts[0].data",
    found: "s3://my-bucket/a",
    accepted: "a path; a relative one starts at the file",
  },
  "a backup in a bucket whose name is too short": {
    text: add("backup: [{ to: s3://bk/shop }]"),
    line: EXAMPLE.split("\n").length,
    key: "backup[0].to",
    found: "s3://bk/shop",
    accepted: "s3://bucket/prefix, with the name of a bucket: 3 to 63",
  },
  "two secrets": {
    text: swap("cluster.key }", "cluster.key, env: SECRET }"),
    line: 2,
    key: "secret.env",
    found: "secret.file and secret.env",
    accepted: "one of the two",
  },
  "a key given twice": {
    text: add("cluster: other"),
    line: 9,
    key: "cluster",
    found: "for the second time",
    accepted: "each key once",
  },
  "a key with a space too few": {
    text: add("health:\n  failures: 3\n interval: 1s"),
    line: 11,
    key: "interval",
    found: "another indentation",
    accepted: "the same number of spaces",
  },
  "a tab before a key": {
    text: add("health:\n\tfailures: 3"),
    line: 10,
    key: "failures",
    found: "a tab as indentation",
    accepted: "spaces",
  },
  "an unquoted variable inside braces": {
    text: add("health: { failures: ${N:-3} }"),
    line: 9,
    key: "health",
    found: "",
    accepted: "needs quotes",
  },
  "a non-breaking space, as web pages have": {
    text: swap("cluster: demo", "cluster:\u00A0demo"),
    line: 1,
    key: "cluster",
    found: "a key without a colon and a space",
    accepted: "non-breaking space: type an ordinary one in its place",
  },
  "a key without a colon": {
    text: swap("cluster: demo", "cluster demo"),
    line: 1,
    key: "(syntax)",
    found: "a key without a colon",
    accepted: '"key: …"',
  },
  "a key without a colon above an empty line and a comment": {
    text: swap("cluster: demo\n", "# mine\ncluster demo\n\n# more\n"),
    line: 2,
    key: "(syntax)",
    found: "a key without a colon",
    accepted: '"key: …"',
  },
  "a key without a space behind its colon": {
    text: swap("cluster: demo", "cluster:demo"),
    line: 1,
    key: "cluster",
    found: "a key without a colon and a space",
    accepted: '"key: …"',
  },
  "a last key without a colon": {
    text: add("health:\n  failures: 3\n  interval 250ms"),
    line: 11,
    key: "(syntax)",
    found: "a key without a colon",
    accepted: '"key: …"',
  },
  "a section whose only key has no colon": {
    text: add("health:\n  interval 250ms"),
    line: 10,
    key: "health.interval",
    found: "a key without a colon",
    accepted: '"interval: …"',
  },
  "a section without a colon": {
    text: swap("secret: {", "secret {"),
    line: 2,
    key: "secret",
    found: "a key without a colon",
    accepted: '"secret: …"',
  },
  "a key without a colon inside braces": {
    text: add("health: { failures: 3, interval 250ms }"),
    line: 9,
    key: "health.interval",
    found: "a key without a colon",
    accepted: '"interval: …"',
  },
  "two documents": {
    text: add("---\ncluster: b"),
    line: 9,
    key: "(syntax)",
    found: "multiple documents",
    accepted: "YAML",
  },
  "a text instead of a configuration": {
    text: "hello",
    line: 1,
    key: "(the whole file)",
    found: "a single value",
    accepted: "a mapping",
  },
  "an empty file": { text: "", line: 1, key: "cluster", found: "nothing", accepted: "1 to 63" },
  "a member of the vault whose id cannot be one": {
    text: swap("{ directory: ./vault }", "{ members: [host_a, host-b, proxy-1] }"),
    line: 3,
    key: "vault.members",
    found: '"host_a" in the list',
    accepted: "1 to 63 of a-z, 0-9 and -",
  },
  "a preferred host whose id cannot be one": {
    text: add("pools: [{ id: main, preferred: [host-a, Host-B] }]"),
    line: 9,
    key: "pools[0].preferred",
    found: '"Host-B" in the list',
    accepted: "1 to 63 of a-z, 0-9 and -",
  },
  "a list that contains itself": {
    text: add("pools: [{ id: a, preferred: &x [*x] }]"),
    line: 9,
    key: "pools[0].preferred",
    found: "",
    accepted: "a list of host ids",
  },
  "more entries than any cluster has": {
    text: add(`pools: [${"{id: a},".repeat(1025)}]`),
    line: 9,
    key: "pools",
    found: "1025 entries",
    accepted: "at most 1024",
  },
};

describe("a configuration is refused for", () => {
  it.each(Object.entries(CASES))("%s", (_, { text, line, key, found, accepted }) => {
    const error = refusalOf(text);
    expect(error.code).toBe("HS_CONFIG_INVALID");
    expect(error.exit).toBe(78);
    expect(error.details).toMatchObject({ file: FILE, line, key });
    expect(error.details["found"]).toContain(found);
    expect(error.details["accepted"]).toContain(accepted);
    expect(error.message).not.toContain("\n");
  });

  it("a misplaced secret without showing it", () => {
    const secret = "5ec2e7".repeat(11);
    for (const written of [secret, `{ env: ${secret} }`, `[${secret}]`, `{ file: [${secret}] }`]) {
      expect(refusalOf(swap("{ file: cluster.key }", written)).message).not.toContain(secret);
      const hook = `hooks: [{ on: primary, url: https://example.org, secret: ${written} }]`;
      if (written !== `[${secret}]`) expect(refusalOf(add(hook)).message).not.toContain(secret);
    }
    const url = `https://user:${secret}@example.org`;
    expect(refusalOf(add(`hooks: [{ on: primary, url: "${url}", secret: { env: A } }]`)).message).not.toContain(secret);
  });
});

describe("a configuration is accepted with", () => {
  it.each([
    [
      "the same data folder on two machines",
      EXAMPLE.replaceAll(/\.\/data\/host-[ab]/g, "/srv/data").replace("127.0.0.1:7110", "10.0.0.2:7110"),
    ],
    ["TLS on the admin address of the only proxy", add("tls: { admin: { cert: a, key: b } }")],
    [
      "gossip on an admin address with the same CA",
      `${TWO_PROXIES}tls: { admin: { cert: a, key: b, ca: c }, control: { cert: d, key: e, ca: c } }`,
    ],
    ["gossip on the admin address", EXAMPLE.replace("127.0.0.1:8090", '127.0.0.1:8090", gossip: "127.0.0.1:8090')],
    ["the only proxies' port at a floating address", `${openProxies(80, 80)}${FLOATING}`],
    ["the first address of a network of two", `${openProxies(80, 80)}${FLOATING.replace("31.9/24", "31.0/31")}`],
    ["a network of one address", `${openProxies(80, 80)}${FLOATING.replace("31.9/24", "31.255/32")}`],
    [
      "the first address of an IPv6 network",
      `${openProxies(80, 80).replaceAll("0.0.0.0:", "[::]:")}${FLOATING.replace("10.77.31.9/24", '"fd00::/64"')}`,
    ],
    [
      "other ports, and any address, where a command moves it",
      `${openProxies(80, 81)}addresses: [{ ip: 10.77.31.0/24, move: [./move.sh] }]`,
    ],
    [
      "the same wildcard port on two machines",
      EXAMPLE.replace('"127.0.0.1:7100"', '"0.0.0.0:80", advertise: "10.0.0.1:80"').replace(
        '"127.0.0.1:7110"',
        '"0.0.0.0:80", advertise: "10.0.0.2:80"',
      ),
    ],
  ])("%s", (_, text) => expect(() => refusalOf(text)).toThrow("it was accepted"));
});
