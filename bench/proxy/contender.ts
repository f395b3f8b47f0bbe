/** The contenders: no proxy, other proxies, and Hotspare. */
export const CONTENDERS = [
  "direct",
  "nginx",
  "haproxy",
  "http-proxy",
  "sockets",
  "plain",
  "hotspare-1",
  "hotspare-2",
] as const;

export type Contender = (typeof CONTENDERS)[number];

export const TITLES: Readonly<Record<Contender, string>> = {
  direct: "direct",
  nginx: "nginx",
  haproxy: "HAProxy",
  "http-proxy": "http-proxy",
  sockets: "Node.js, bytes only",
  plain: "Node.js, plainest HTTP",
  "hotspare-1": "Hotspare, 1 worker",
  "hotspare-2": "Hotspare, 2 workers",
};

export const isHotspare = (contender: Contender): boolean => contender.startsWith("hotspare");
