/**
 * Loaded into each Node.js process of a server that a standby starts with `start: loaded`. The process waits, and does nothing
 * else, before it first touches its data, opens a database or listens. At a takeover the host creates the file that `HOTSPARE_GATE`
 * names. Plain JavaScript, because the server may use another version of Node.js.
 */
"use strict";

const fs = require("fs");
const { syncBuiltinESMExports } = require("module");
const { Server } = require("net");
const { resolve, sep, basename } = require("path");
const { fileURLToPath } = require("url");

const LOOK_MS = 5;
/** Libraries in other languages open databases past Node.js. */
const DATABASES = /sql|query_engine|lmdb|level|rocks|duck|realm/i;

const gate = process.env.HOTSPARE_GATE;
const data = resolve(process.env.DATA || ".");
const { existsSync, writeFileSync } = fs;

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
  const isData = (path) => {
    if (path instanceof URL && path.protocol === "file:") return isData(fileURLToPath(path));
    if (typeof path !== "string" && !Buffer.isBuffer(path)) return false;
    const full = resolve(String(path));
    return full === data || full.startsWith(data + sep);
  };
  const usesData = ([first, second]) => isData(first) || isData(second);
  for (const owner of [fs, fs.promises])
    for (const name of Object.keys(owner))
      if (/^[a-z]/.test(name) && typeof owner[name] === "function") guard(owner, name, usesData);
  guard(process, "dlopen", ([, file]) => DATABASES.test(basename(String(file))));
  guard(Server.prototype, "listen", () => true);
  guardSqlite((owner, name) => guard(owner, name, () => true));
  syncBuiltinESMExports();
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
