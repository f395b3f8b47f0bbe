/**
 * Loaded into each Node.js process of a server that a standby starts with `start: loaded`. The process waits, and does nothing
 * else, before it first touches its data, opens a database, starts another program or listens. At a takeover the host creates the file that `HOTSPARE_GATE`
 * names. Plain JavaScript, because the server may use another version of Node.js.
 */
"use strict";

const processes = require("child_process");
const fs = require("fs");
const { syncBuiltinESMExports } = require("module");
const { Server } = require("net");
const { resolve, basename, dirname, join } = require("path");
const { fileURLToPath } = require("url");

const LOOK_MS = 5;
/** Libraries in other languages open databases past Node.js. */
const DATABASES = /sql|query_engine|lmdb|level|rocks|duck|realm/i;
/** Another process of Node.js waits by itself. Libraries ask the others which system this is. */
const HARMLESS = /^(?:\S*sh -c )?(?:\S*\/)?(?:node|ldd|getconf|uname)(?: [^;&|`(<>\n]*)?$/;
const MAX_LINKS = 40;

const gate = process.env.HOTSPARE_GATE;
const data = resolve(process.env.DATA || ".");
const { existsSync, lstatSync, readlinkSync, writeFileSync } = fs;

if (gate !== undefined && !existsSync(gate)) {
  writeFileSync(`${gate}.loading`, "");
  install();
}

function install() {
  let isOpen = false;
  const cell = new Int32Array(new SharedArrayBuffer(4));
  const wait = () => {
    try {
      writeFileSync(`${gate}.waits`, "");
    } catch {
      // The disk is full. The host then only keeps its last complaint.
    }
    while (!isOpen) {
      isOpen = existsSync(gate);
      if (!isOpen) Atomics.wait(cell, 0, 0, LOOK_MS);
    }
  };
  /** Replaces a method by one that waits first if `isMeant` says so, and is the same in every other way. */
  const guard = (owner, name, isMeant) => {
    const original = owner[name];
    const guarded = function (...args) {
      if (!isOpen && isMeant(args)) wait();
      return new.target === undefined
        ? Reflect.apply(original, this, args)
        : Reflect.construct(original, args, new.target);
    };
    Object.defineProperties(guarded, Object.getOwnPropertyDescriptors(original));
    owner[name] = guarded;
  };
  const follow = linkFollower(linkFollower(null)(data));
  const isData = (path) => {
    if (path instanceof URL && path.protocol === "file:") return isData(fileURLToPath(path));
    if (typeof path !== "string" && !Buffer.isBuffer(path)) return false;
    return follow(resolve(String(path))) === null;
  };
  const usesData = ([first, second]) => isData(first) || isData(second);
  for (const owner of [fs, fs.promises])
    for (const name of Object.keys(owner))
      if (/^[a-z]/.test(name) && typeof owner[name] === "function") guard(owner, name, usesData);
  guard(process, "dlopen", ([, file]) => DATABASES.test(basename(String(file))));
  const isOther = ([file, args]) => !HARMLESS.test([file, ...(Array.isArray(args) ? args : [])].join(" "));
  for (const name of ["spawnSync", "execSync", "execFileSync"]) guard(processes, name, isOther);
  guard(processes.ChildProcess.prototype, "spawn", ([{ file, args = [] }]) => isOther([file, args.slice(1)]));
  guard(Server.prototype, "listen", () => true);
  guardSqlite((owner, name) => guard(owner, name, () => true));
  syncBuiltinESMExports();
}

/**
 * Returns a function that resolves the symbolic links of a path, or returns `null` if they lead through `folder`. Unlike `realpath`, it follows
 * a link to a file that a standby does not have yet.
 */
function linkFollower(folder) {
  const known = new Map();
  const follow = (path, links = 0) => {
    if (known.has(path)) return known.get(path);
    const above = dirname(path) === path ? path : follow(dirname(path), links);
    const own = above === null ? null : join(above, basename(path));
    if (own === null || own === folder) return null;
    try {
      const found = lstatSync(own, { throwIfNoEntry: false });
      if (found?.isDirectory()) known.set(path, own);
      return found?.isSymbolicLink() && links < MAX_LINKS ? follow(resolve(above, readlinkSync(own)), links + 1) : own;
    } catch {
      // The call of the server fails in the same way.
      return own;
    }
  };
  return follow;
}

/** Some versions of Node.js have SQLite themselves, and warn when somebody loads it. */
function guardSqlite(guardAlways) {
  const { emitWarning } = process;
  process.emitWarning = () => undefined;
  try {
    guardAlways(require("node:sqlite"), "DatabaseSync");
  } catch {
    // This version has none.
  } finally {
    process.emitWarning = emitWarning;
  }
}
