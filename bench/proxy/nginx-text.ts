/**
 * Writes nginx's configuration: as the upstream server that always returns the same bytes, and as a proxy. Both keep
 * connections as long as the others do, and write no access log.
 */
import { userInfo } from "node:os";
import type { TlsFiles } from "../../shared/config/settings/config.ts";
import { SHAPES } from "./load.ts";
import type { Address } from "../../shared/net/address.ts";
import { formatAddress } from "../../shared/net/address.ts";

export interface NginxPlace {
  readonly port: number;
  /** For its process id and temporary files. */
  readonly folder: string;
}

/** @param files folder of the responses, named as in the path. */
export function upstreamText(place: NginxPlace, files: string): string {
  return nginxText(place, [
    "open_file_cache max=16;",
    `server {`,
    `  listen 127.0.0.1:${place.port} backlog=4096;`,
    `  root ${files};`,
    // Reads and discards the body.
    `  location = ${SHAPES["post-1k"].path} { return 200 "ok"; }`,
    `}`,
  ]);
}

/** @param tls `null`: without TLS. With it clients choose HTTP/2 or HTTP/1.1. */
export function proxyText(place: NginxPlace, upstream: Address, tls: TlsFiles | null): string {
  return nginxText(place, [
    `upstream hosts { server ${formatAddress(upstream)}; keepalive 128; keepalive_requests ${MANY}; }`,
    `map $http_upgrade $connection_field { default upgrade; "" ""; }`,
    `server {`,
    `  listen 127.0.0.1:${place.port} backlog=4096${tls === null ? "" : " ssl http2"};`,
    ...(tls === null
      ? []
      : [`  ssl_certificate ${tls.cert};`, `  ssl_certificate_key ${tls.key};`, `  ssl_protocols TLSv1.2 TLSv1.3;`]),
    // The same limit for a head as the others have.
    `  client_header_timeout 10s;`,
    `  location / {`,
    `    proxy_pass http://hosts;`,
    `    proxy_http_version 1.1;`,
    `    proxy_set_header Host $http_host;`,
    `    proxy_set_header Connection $connection_field;`,
    `    proxy_set_header Upgrade $http_upgrade;`,
    `    proxy_set_header X-Forwarded-For $remote_addr;`,
    `    proxy_set_header X-Forwarded-Proto $scheme;`,
    `    proxy_read_timeout 1h;`,
    // As large as HAProxy's.
    `    proxy_buffer_size 16k;`,
    `    proxy_buffers 8 16k;`,
    `    proxy_max_temp_file_size 0;`,
    `  }`,
    `}`,
  ]);
}

const MANY = 1_000_000_000;

function nginxText({ folder }: NginxPlace, http: readonly string[]): string {
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(
    (kind) => `${kind}_temp_path ${folder}/${kind};`,
  );
  const { uid, username } = userInfo();
  return [
    // Otherwise its worker would run as another user, who cannot read the folder.
    ...(uid === 0 ? [`user ${username};`] : []),
    "daemon off;",
    "worker_processes 1;",
    `pid ${folder}/nginx.pid;`,
    "events { worker_connections 8192; }",
    "http {",
    ...[...temporary, "access_log off;", "client_max_body_size 0;", `keepalive_requests ${MANY};`, ...http].map(
      (line) => `  ${line}`,
    ),
    "}",
    "",
  ].join("\n");
}
