# A whole cluster on one machine: `docker compose -f deploy/docker/compose.yaml up --build`. See docs/install.md, "In containers".
name: hotspare

x-node: &node
  image: hotspare
  restart: unless-stopped
  # Longer than an orderly stop takes.
  stop_grace_period: 150s
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  depends_on: { init: { condition: service_completed_successfully } }

x-check: &check
  interval: 10s
  timeout: 5s
  retries: 3
  start_period: 30s

x-host: &host
  <<: *node
  healthcheck:
    <<: *check
    test:
      - CMD
      - node
      - -e
      - "fetch(`http://$${require('os').hostname()}:7101/live`).then(({ ok }) => process.exit(ok ? 0 : 1), () => process.exit(1))"

x-proxy: &proxy
  <<: *node
  volumes: ["config:/etc/hotspare"]
  healthcheck:
    <<: *check
    test:
      - CMD
      - node
      - -e
      - "fetch(`http://$${require('os').hostname()}:8092/live`).then(({ ok }) => process.exit(ok ? 0 : 1), () => process.exit(1))"

services:
  # Runs once: copies the configuration to the volume, and creates the secret and the vault. Does nothing if they exist.
  init:
    image: hotspare
    build: { context: ../.., dockerfile: deploy/docker/Dockerfile }
    restart: "no"
    volumes: ["./hotspare.yaml:/seed/hotspare.yaml:ro", "config:/etc/hotspare", "vault:/mnt/hotspare"]
    entrypoint: ["/bin/sh", "-ec"]
    command:
      - |
        [ -e /etc/hotspare/hotspare.yaml ] || cp /seed/hotspare.yaml /etc/hotspare/hotspare.yaml
        exec node /opt/hotspare/node_modules/hotspare/deploy/cli/launcher.js init --yes

  host-a:
    <<: *host
    hostname: host-a
    command: [host, --id, host-a]
    volumes: ["config:/etc/hotspare", "vault:/mnt/hotspare", "data-a:/var/lib/hotspare"]
  host-b:
    <<: *host
    hostname: host-b
    command: [host, --id, host-b]
    volumes: ["config:/etc/hotspare", "vault:/mnt/hotspare", "data-b:/var/lib/hotspare"]
  host-c:
    <<: *host
    hostname: host-c
    command: [host, --id, host-c]
    volumes: ["config:/etc/hotspare", "vault:/mnt/hotspare", "data-c:/var/lib/hotspare"]

  proxy-1:
    <<: *proxy
    hostname: proxy-1
    command: [proxy, --id, proxy-1]
    ports: ["127.0.0.1:8080:8080"]
  proxy-2:
    <<: *proxy
    hostname: proxy-2
    command: [proxy, --id, proxy-2]
    ports: ["127.0.0.1:8081:8080"]

volumes:
  config:
  vault:
  data-a:
  data-b:
  data-c:
