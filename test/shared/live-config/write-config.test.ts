import { spawnSync } from "node:child_process";
import {
  chmodSync,
  chownSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { lockConfig, type ConfigLock } from "../../../shared/live-config/lock-config.ts";
import { editConfig, setKey } from "../../../shared/live-config/write-config.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { MAIN } from "../../program.ts";
import { errorOf, EXAMPLE, temporaryFolder } from "../config/example-config.ts";

const folder = temporaryFolder();
const ID = "ab".repeat(16);
const HELD: ConfigLock = { assertHeld: () => {}, release: async () => {} };

let files = 0;
function configFile(text: string): string {
  files += 1;
  const own = join(folder, String(files));
  mkdirSync(own);
  const file = join(own, "hotspare.yaml");
  writeFileSync(file, text, { mode: 0o640 });
  return file;
}

/** In a mount namespace of its own, which needs root on Linux. */
const canMount = spawnSync("unshare", ["-m", "true"]).status === 0;

describe("an edit of the configuration", () => {
  it.skipIf(!canMount)("says to mount the folder when a container mounts the file by itself", () => {
    const file = configFile(EXAMPLE);
    const set = `mount --bind "$1" "$1" && exec "$2" "$3" config set rejoin manual --config "$1"`;
    const args = ["-m", "sh", "-c", set, "sh", file, process.execPath, MAIN];
    const { status, stderr } = spawnSync("unshare", args, { encoding: "utf8" });
    expect(stderr).toContain("the file is mounted by itself, so it cannot be replaced. Mount its folder");
    expect(status).toBe(73);
    expect(readFileSync(file, "utf8")).toBe(EXAMPLE);
  });

  it.skipIf(process.getuid?.() !== 0)("says what to do with a file of another user", () => {
    const file = configFile(EXAMPLE);
    chownSync(file, 850, 850);
    const args = [
      "--bounding-set",
      "-chown",
      process.execPath,
      MAIN,
      "config",
      "set",
      "rejoin",
      "manual",
      "--config",
      file,
    ];
    const { stderr } = spawnSync("setpriv", args, { encoding: "utf8" });
    expect(stderr).toContain("it belongs to user 850 and group 850, and only root can keep that. Give it to");
  });

  it.skipIf(process.getuid?.() !== 0).each(["config set rejoin manual", "status"])(
    "%s names the user to become if it may not read the file",
    (words) => {
      const file = configFile(EXAMPLE);
      chownSync(file, 850, 850);
      const command = [process.execPath, MAIN, ...words.split(" "), "--config", file];
      const { stderr } = spawnSync("setpriv", ["--bounding-set", "-dac_override,-dac_read_search", ...command], {
        encoding: "utf8",
      });
      expect(stderr).toContain("for example with sudo -u hotspare");
    },
  );

  it("keeps comments, order and everything else", () => {
    const file = configFile(
      `# on top\n${EXAMPLE.replace("./vault }", "./vault } # the share").replace("hosts:", "# here\nhosts:")}`,
    );
    editConfig(file, {}, HELD, (document) => setKey(document, ["vault", "id"], ID));
    const expected = EXAMPLE.replace("./vault }", `./vault, id: ${ID} } # the share`).replace(
      "hosts:",
      "# here\nhosts:",
    );
    expect(readFileSync(file, "utf8")).toBe(`# on top\n${expected}`);
    expect(statSync(file).mode & 0o777).toBe(0o640);
  });

  it("keeps the owner and the mode of the file, whatever user and umask the node has", () => {
    const file = configFile(EXAMPLE);
    chmodSync(file, 0o644);
    const isRoot = process.geteuid?.() === 0;
    if (isRoot) chownSync(file, 1234, 1235);
    const { uid, gid, mode } = statSync(file);
    const umask = process.umask(0o077);
    try {
      editConfig(file, {}, HELD, (document) => setKey(document, ["rejoin"], "manual"));
    } finally {
      process.umask(umask);
    }
    expect(readFileSync(file, "utf8")).toContain("rejoin: manual");
    expect(statSync(file)).toMatchObject({ uid, gid, mode });
  });

  it("leaves no other file behind", () => {
    const file = configFile(EXAMPLE);
    editConfig(file, {}, HELD, (document) => setKey(document, ["rejoin"], "manual"));
    expect(readdirSync(join(file, ".."))).toEqual(["hotspare.yaml"]);
  });

  it("changes nothing when the result would be invalid", () => {
    const file = configFile(EXAMPLE);
    const error = errorOf(() => editConfig(file, {}, HELD, (document) => setKey(document, ["rejoin"], "never")));
    expect(error.code).toBe("HS_CONFIG_INVALID");
    expect(readFileSync(file, "utf8")).toBe(EXAMPLE);
  });

  it("changes nothing when another program has edited the file meanwhile", () => {
    const file = configFile(EXAMPLE);
    const theirs = `${EXAMPLE}cleanDelay: 1h\n`;
    const error = errorOf(() =>
      editConfig(file, {}, HELD, (document) => {
        writeFileSync(file, theirs);
        setKey(document, ["rejoin"], "manual");
      }),
    );
    expect(error.code).toBe("HS_CONFIG_LOCKED");
    expect(readFileSync(file, "utf8")).toBe(theirs);
  });

  it("changes nothing when it has lost its lock", () => {
    const file = configFile(EXAMPLE);
    const lost: ConfigLock = {
      ...HELD,
      assertHeld: () => {
        throw new HotspareError("HS_CONFIG_LOCKED", { file, reason: "lost" });
      },
    };
    const edit = (): void => editConfig(file, {}, lost, (document) => setKey(document, ["rejoin"], "manual"));
    expect(errorOf(edit).code).toBe("HS_CONFIG_LOCKED");
    expect(readFileSync(file, "utf8")).toBe(EXAMPLE);
    expect(readdirSync(join(file, ".."))).toEqual(["hotspare.yaml"]);
  });

  it("follows a link to the file that it names", () => {
    const file = configFile(EXAMPLE);
    const link = join(folder, "link.yaml");
    symlinkSync(file, link);
    editConfig(link, {}, HELD, (document) => setKey(document, ["rejoin"], "manual"));
    expect(lstatSync(link).isSymbolicLink()).toBe(true);
    expect(readFileSync(file, "utf8")).toContain("rejoin: manual");
  });

  it("refuses to change a part that an alias shares", () => {
    const file = configFile(EXAMPLE.replace("vault: { directory: ./vault }", "vault: &v { directory: ./vault }"));
    const text = readFileSync(file, "utf8").concat("health: *v\n");
    writeFileSync(file, text);
    const edit = (): void => editConfig(file, {}, HELD, (document) => setKey(document, ["health", "failures"], 3));
    expect(errorOf(edit).code).toBe("HS_USAGE");
  });
});

describe("the lock of the configuration", () => {
  it("lets one program in at a time", async () => {
    const file = configFile(EXAMPLE);
    const order: string[] = [];
    const first = await lockConfig(file);
    const second = lockConfig(file).then((lock) => {
      order.push("second");
      return lock.release();
    });
    order.push("first");
    await first.release();
    await second;
    expect(order).toEqual(["first", "second"]);
    expect(existsSync(`${file}.lock`)).toBe(false);
  });

  it("is refused at once in a missing folder", async () => {
    await expect(lockConfig(join(folder, "none", "hotspare.yaml"))).rejects.toMatchObject({
      code: "HS_CONFIG_UNWRITABLE",
    });
  });
});
