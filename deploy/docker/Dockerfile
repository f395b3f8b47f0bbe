# An image of one node: `docker build -f deploy/docker/Dockerfile -t hotspare .` in the checkout. See docs/install.md, "In containers".
FROM node:26-slim AS build
WORKDIR /build
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts --no-audit --no-fund
COPY . .
# `prepack` compiles; the result is the package that npm would publish.
RUN npm pack --pack-destination /tmp

FROM node:26-slim
# A host that must stop at once kills itself, which the kernel does not allow for pid 1. So tini has that pid. It forwards
# signals and collects processes that a hook leaves behind. The address helper uses nft.
RUN apt-get update \
    && apt-get install -y --no-install-recommends nftables tini \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /opt/hotspare
COPY --from=build /tmp/hotspare-*.tgz /tmp/
RUN npm install --omit=dev --no-audit --no-fund /tmp/hotspare-*.tgz \
    && rm -rf /tmp/hotspare-*.tgz /root/.npm
# The user id is fixed, so that a share can belong to it. A new volume takes the owner of the folder on which it is mounted.
RUN groupadd --gid 10001 hotspare \
    && useradd --uid 10001 --gid 10001 --home-dir /var/lib/hotspare --create-home hotspare \
    && install -d -o 10001 -g 10001 /etc/hotspare /mnt/hotspare \
    && install -d -o 10001 -g 10001 -m 770 /run/hotspare-addresses
ENV NODE_ENV=production HOTSPARE_CONFIG=/etc/hotspare/hotspare.yaml
WORKDIR /var/lib/hotspare
USER 10001:10001
STOPSIGNAL SIGTERM
ENTRYPOINT ["/usr/bin/tini", "--", "node", "/opt/hotspare/node_modules/hotspare/deploy/cli/launcher.js"]
CMD ["help"]
