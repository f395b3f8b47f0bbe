/** Commands that an administrator runs with `sudo`, in a folder of the user as whom the nodes run. */
import { spawnSync } from "node:child_process";
import { chmodSync, chownSync, lstatSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { describe, expect, it } from "vitest";
import { giveAll, giverFor } from "../../shared/vault/folder-owner.ts";
import { MAIN } from "../program.ts";
import { temporaryFolder } from "../shared/config/example-config.ts";

const USER = 1234;
const GROUP = 2345;

describe.skipIf(process.getuid?.() !== 0)("a file that root makes belongs to the owner of the folder", () => {
  const base = temporaryFolder();

  function ownFolder(name: string): string {
    const folder = join(base, name);
    mkdirSync(folder);
    chownSync(folder, USER, GROUP);
    return folder;
  }

  /** Names that the nodes could not use. Every host can delete what an ended command leaves in the vault's `tmp`. */
  const strangers = (folder: string): readonly string[] =>
    readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((name) => {
      if (name.startsWith("vault/tmp/")) return false;
      const { uid, gid } = lstatSync(join(folder, name));
      return uid !== USER || gid !== GROUP;
    });

  it("after init, vault check, import, restore and support", () => {
    const folder = ownFolder("cluster");
    const outside = join(base, "root-only");
    mkdirSync(outside, { mode: 0o700 });
    const source = join(outside, "app.db");
    const db = new DatabaseSync(source);
    db.exec("create table t (id integer primary key); insert into t values (1)");
    db.close();
    writeFileSync(
      join(folder, "app.js"),
      'export const schema = [{ id: "t", sql: "create table t (id integer primary key)" }]; export default () => {};',
    );
    chownSync(join(folder, "app.js"), USER, GROUP);
    const run = (...args: readonly string[]): void => {
      const command = ["-c", 'umask 077; exec "$0" "$@"', process.execPath, MAIN, ...args];
      const { status, stderr } = spawnSync("/bin/sh", command, { encoding: "utf8", cwd: folder });
      expect([args[0], status, status === 0 ? "" : stderr]).toEqual([args[0], 0, ""]);
      expect(strangers(folder), args.join(" ")).toEqual([]);
    };
    run("init", "--yes", "--app", "./app.js");
    run("vault", "check");
    run("import", source);
    run("restore", "--to", "copy.db");
    run("support", "--to", "support");
    run("support", "--to", "packed.tgz");
    expect(readdirSync(join(folder, "data"))).toEqual(["host-a"]);
    expect(lstatSync(source).uid).toBe(0);
  });

  it("but another user who restores into a folder of root is only told to name another place", () => {
    const folder = ownFolder("restoring");
    const closed = join(base, "of-root");
    mkdirSync(closed, { mode: 0o755 });
    for (const above of [tmpdir(), base]) chmodSync(above, lstatSync(above).mode | 0o011);
    const options = { encoding: "utf8", cwd: folder, uid: USER, gid: GROUP } as const;
    expect(spawnSync(process.execPath, [MAIN, "init", "--yes"], options).status).toBe(0);
    const { stderr } = spawnSync(process.execPath, [MAIN, "restore", "--to", join(closed, "app.db")], options);
    expect(stderr).toMatch(/app\.db: \S+of-root belongs to root .* runs as user 1234\. Name a place/);
    chmodSync(closed, 0o700);
    const hidden = join(closed, "inner", "app.db");
    const said = (...args: string[]): string => spawnSync(process.execPath, [MAIN, ...args], options).stderr;
    expect(said("restore", "--to", hidden)).toContain("The user of this command may not use that place");
    expect(said("import", "--schema", hidden)).toContain("The user of this command may not read it");
  });

  it("also in a vault in a folder of root", () => {
    const folder = ownFolder("etc");
    const vault = join(base, "mnt", "vault");
    writeFileSync(
      join(folder, "hotspare.yaml"),
      `cluster: shop
secret: { file: cluster.key }
vault: { directory: ${vault} }
hosts:
  - { id: host-a, listen: "127.0.0.1:7100", control: "127.0.0.1:7101", data: ./data }
`,
    );
    const { status } = spawnSync(process.execPath, [MAIN, "init", "--yes"], { cwd: folder });
    expect([status, lstatSync(vault).uid, strangers(vault)]).toEqual([0, USER, []]);
  });

  it("or the command says what to do, where a share gives root no rights", () => {
    const folder = ownFolder("squashed");
    expect(spawnSync(process.execPath, [MAIN, "init", "--yes"], { cwd: folder }).status).toBe(0);
    chmodSync(folder, 0o755);
    chownSync(join(folder, "cluster.key"), 0, 0);
    const command = ["--bounding-set", "-dac_override,-dac_read_search", process.execPath, MAIN, "vault", "check"];
    const { status, stderr } = spawnSync("setpriv", command, { cwd: folder, encoding: "utf8" });
    expect([status, stderr]).toEqual([73, expect.stringContaining("with sudo -u hotspare (HS_VAULT_UNWRITABLE)")]);
  });

  it("and its user can change a configuration whose group is still that of root", () => {
    const folder = ownFolder("half");
    chmodSync(base, 0o755);
    const file = join(folder, "hotspare.yaml");
    writeFileSync(file, "old", { mode: 0o640 });
    chownSync(file, USER, 0);
    const module = join(import.meta.dirname, "../../shared/live-config/durable-file.ts");
    const script = `const { replaceFile } = await import(process.argv[1]); process.setgroups([]); process.setgid(${GROUP}); process.setuid(${USER}); replaceFile(process.argv[2], "new", () => {});`;
    const { stderr } = spawnSync(process.execPath, ["--input-type=module", "-e", script, module, file], {
      encoding: "utf8",
    });
    const { gid, mode } = lstatSync(file);
    expect([stderr, gid, mode & 0o777]).toEqual(["", GROUP, 0o600]);
  });

  it("except a file of root elsewhere to which that user has made a link", () => {
    const folder = ownFolder("links");
    const secret = join(base, "secret");
    writeFileSync(secret, "");
    mkdirSync(join(folder, "data"));
    symlinkSync(secret, join(folder, "data", "soft"));
    spawnSync("ln", [secret, join(folder, "data", "hard")]);
    giveAll(join(folder, "data"));
    expect([lstatSync(join(folder, "data")).uid, lstatSync(secret).uid]).toEqual([USER, 0]);
  });

  it("except older files, where the folder belongs to root", () => {
    const data = join(base, "rootly", "data");
    const giveAway = giverFor(data);
    mkdirSync(data, { recursive: true });
    giveAway();
    expect(lstatSync(data).uid).toBe(0);
  });
});
