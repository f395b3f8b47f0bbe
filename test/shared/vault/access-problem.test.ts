import { chmodSync, chownSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { loadConfig } from "../../../shared/config/load-config.ts";
import { readSecret } from "../../../shared/config/read-secret.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { accessProblem, CURE, foreignFileProblem } from "../../../shared/vault/access-problem.ts";
import { dataFailure } from "../../../shared/vault/data-failure.ts";
import { problemOf } from "../../../shared/wire/problem.ts";

const NODE = { uid: 12_345, gids: [23_456] };
let top = "";
let data = "";

/** Only root can give files away. */
describe.skipIf(process.geteuid?.() !== 0)("the reason why a node may not use its files", () => {
  beforeEach(() => {
    top = mkdtempSync(join(tmpdir(), "hotspare-access-"));
    chmodSync(top, 0o755);
    data = join(top, "host-a");
    mkdirSync(join(data, "pools", "main", "1"), { recursive: true, mode: 0o700 });
    writeFileSync(join(data, "pools", "main", "1", "state.db"), "", { mode: 0o600 });
    for (const path of ["", "pools", "pools/main", "pools/main/1", "pools/main/1/state.db"])
      chownSync(join(data, path), NODE.uid, 23_456);
  });
  afterEach(() => rmSync(top, { recursive: true }));

  it("a data folder that belongs to the node has no problem, and root never has one", () => {
    expect(accessProblem(data, { user: NODE })).toBeNull();
    chownSync(data, 0, 0);
    expect(accessProblem(data, { user: { uid: 0, gids: [0] } })).toBeNull();
  });

  it.each(["", "pools/main/1/state.db"])(
    "a data folder of which '%s' belongs to root is named with its owner and a chown",
    (path) => {
      chownSync(join(data, path), 0, 0);
      for (const asked of [data, join(data, "pools", "main", "1")])
        expect(accessProblem(asked, { user: NODE, who: "host-a runs as" })).toMatch(
          new RegExp(
            `^${join(data, path)} belongs to root \\(0\\) .* host-a runs as user 12345${CURE}chown -R 12345:23456 ${data}$`,
          ),
        );
    },
  );

  it.each([
    ["configuration", (file: string) => loadConfig(file, {})],
    ["secret", (file: string) => readSecret({ file }, {})],
  ])("a %s that root has copied into a folder of the node is named with its owner and a chown", (_, read) => {
    const file = join(data, "copied");
    writeFileSync(file, "", { mode: 0o600 });
    process.seteuid?.(NODE.uid);
    try {
      expect(() => read(file)).toThrow(new RegExp(`belongs to root \\(0\\) with mode 0600.*chown 12345:\\d+ ${file}`));
    } finally {
      process.seteuid?.(0);
    }
  });

  it("a file in a folder of the node is not given to a person who runs a command", () => {
    writeFileSync(join(data, "copied"), "", { mode: 0o600 });
    expect(foreignFileProblem(join(data, "copied"), { uid: 1000, gids: [1000] })).toBeNull();
  });

  it("a client learns nothing of users and modes", () => {
    chownSync(data, 0, 0);
    const reason = `permission denied. ${accessProblem(data, { user: NODE })}`;
    expect(
      problemOf(new HotspareError("HS_VAULT_UNWRITABLE", { action: "write to", directory: data, reason })),
    ).toMatchObject({
      detail: "Cannot write to the vault in …: permission denied",
      details: { reason: "permission denied" },
    });
  });

  it("a data folder behind one that systemd hides gets no advice to open that", () => {
    chmodSync(top, 0);
    expect(accessProblem(data, { user: NODE })).toMatch(/systemd .* name a folder below \/var\/lib\/hotspare/);
  });

  it("a data folder that the node may not read, although it owns it, needs another mode", () => {
    chmodSync(data, 0o500);
    expect(accessProblem(data, { user: NODE })).toMatch(new RegExp(`${CURE}chmod -R u\\+rwX ${data}$`));
  });

  it("a data folder behind one that the node may not enter, or that cannot be made, is not given away with its surroundings", () => {
    expect(accessProblem(join(top, "my data"), { user: NODE })).toMatch(
      /does not exist.*mkdir -m 700 '.*my data' && chown 12345:23456 '/,
    );
    chmodSync(top, 0o700);
    expect(accessProblem(data, { user: NODE })).toMatch(new RegExp(`${CURE}chmod o\\+x ${top}$`));
  });

  it("a data folder that the present user may use does not explain an error", () => {
    const error = Object.assign(new Error("denied"), { code: "EACCES" });
    expect(dataFailure(error, data)).toBe(error);
  });
});
