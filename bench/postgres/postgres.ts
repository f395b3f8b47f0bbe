/** Finds the system's PostgreSQL, and starts servers of its own with a new database in a temporary folder. */
import { execFileSync, spawnSync } from "node:child_process";
import { chownSync, existsSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../test/until.ts";
import type { Programs } from "../proxy/programs.ts";

/** Debian and Ubuntu keep the programs of each version here, outside `PATH`. */
const VERSIONS = "/usr/lib/postgresql";
/** PostgreSQL refuses to run as root. Its package creates this user. */
const ORDINARY_USER = "postgres";

/** Everything else has its default: `fsync`, `full_page_writes` and the sizes. */
const SETTINGS = ["synchronous_commit=on", "listen_addresses=", "max_connections=200"];

export interface Postgres {
  readonly version: string;
  /** Of the server and its standbys. */
  readonly pids: readonly number[];
  /** Has the socket. */
  readonly folder: string;
}

/**
 * Starts a server, which `programs` ends; its folder goes with this process. With standbys, a commit is acknowledged once
 * one of them has it on its disk, too. @throws if PostgreSQL is not installed, with the command that installs it
 */
export async function startPostgres(programs: Programs, standbys: number): Promise<Postgres> {
  const bin = findPrograms();
  const folder = mkdtempSync(join(tmpdir(), "hotspare-postgres-"));
  process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
  const asUser = ordinaryUser(folder);
  const data = join(folder, "data");
  const run = (...command: readonly string[]): string => {
    const [program = "", ...args] = [...asUser, ...command];
    return execFileSync(program, args, { encoding: "utf8", cwd: folder });
  };
  run(join(bin, "initdb"), "--pgdata", data, "--username", "postgres", "--auth", "trust", "--no-instructions");
  const start = async (name: string, data: string, socket: string, settings: readonly string[]): Promise<number> => {
    const all = [...SETTINGS, `unix_socket_directories=${socket}`, ...settings].flatMap((setting) => ["-c", setting]);
    const program = programs.start({
      name,
      command: [...asUser, join(bin, "postgres"), "-D", data, ...all],
      cores: [],
    });
    await until(() => {
      program.requireRunning();
      // The socket is there before the server accepts connections.
      return spawnSync(join(bin, "pg_isready"), ["--host", socket]).status === 0;
    });
    return program.pid;
  };
  const pids = [await start("PostgreSQL", data, folder, standbys === 0 ? [] : ["synchronous_standby_names=ANY 1 (*)"])];
  for (let number = 1; number <= standbys; number += 1) {
    const copy = join(folder, `standby-${number}`);
    run(
      join(bin, "pg_basebackup"),
      "--host",
      folder,
      "--username",
      "postgres",
      "--pgdata",
      copy,
      "--write-recovery-conf",
    );
    // The socket's folder must exist, and a standby's own folder is private to the server's user.
    pids.push(await start(`standby ${number} of PostgreSQL`, copy, copy, []));
  }
  return { version: run(join(bin, "postgres"), "--version").trim(), pids, folder };
}

function findPrograms(): string {
  const versions = existsSync(VERSIONS) ? readdirSync(VERSIONS) : [];
  const newest = versions.toSorted((a, b) => Number(b) - Number(a)).map((version) => join(VERSIONS, version, "bin"));
  const found = newest.find((bin) => existsSync(join(bin, "initdb")) && existsSync(join(bin, "postgres")));
  if (found === undefined)
    throw new Error(`there is no PostgreSQL in ${VERSIONS}: install it with apt-get install postgresql`);
  return found;
}

/** Returns the beginning of a command line that runs a program as an ordinary user, who gets the folder. */
function ordinaryUser(folder: string): readonly string[] {
  if (process.getuid?.() !== 0) return [];
  const [uid, gid] = ["-u", "-g"].map((kind) =>
    Number(execFileSync("id", [kind, ORDINARY_USER], { encoding: "utf8" })),
  );
  chownSync(folder, uid!, gid!);
  return ["setpriv", `--reuid=${uid}`, `--regid=${gid}`, "--clear-groups", "--"];
}
