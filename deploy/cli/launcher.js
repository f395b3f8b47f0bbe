#!/usr/bin/env node
/*
 * The executable of the package, in old JavaScript without static imports, so that every Node.js version can run it and
 * report the version that is needed. Runs dist/, which starts three times as fast, or in a checkout the source if that is newer or was
 * asked for by its condition.
 */
var NEEDED = "26.15";
var SOURCES = ["deploy", "host", "proxy", "shared"];
var found = process.version.slice(1);

function isOlder(one, other) {
  var a = one.split(".").map(Number);
  var b = other.split(".").map(Number);
  return a[0] < b[0] || (a[0] === b[0] && a[1] < b[1]);
}

/**
 * Returns a folder in one that belongs to this user. Another user who can write there decides what this program runs: `sudo` may keep the
 * HOME of the user who called it.
 */
function cacheFolder(env, fs) {
  var own = env.CACHE_DIRECTORY || env.XDG_CACHE_HOME || env.LOCALAPPDATA || env.HOME;
  if (!own) return null;
  // A sandbox may forbid the folder, as ProtectHome of systemd does.
  if (!fs.existsSync(own) || (process.getuid && fs.statSync(own).uid !== process.getuid())) return null;
  if (mayHang(own, fs)) return null;
  return own === env.HOME ? own + "/.cache/hotspare" : own + "/hotspare";
}

/**
 * The home of the service's user is the disk of the hosts. Even `mkdir` waits while that disk hangs, and people need
 * `doctor` and `failover` just then. A disk from which this program runs has to answer anyway.
 */
function mayHang(folder, fs) {
  var disk = fs.statSync(folder).dev;
  var isNode = ["host", "proxy", "member", "up"].indexOf(process.argv[2]) !== -1;
  return !isNode && disk !== fs.statSync("/").dev && disk !== fs.statSync(process.argv[1]).dev;
}

/** Lets later starts, and those of threads and nodes, skip most of the compiling. Does nothing where the folder cannot be written. */
function keepCompiled(modules) {
  var module = modules[0];
  if (process.env.NODE_COMPILE_CACHE !== undefined) return;
  var folder = cacheFolder(process.env, modules[1]);
  if (folder === null) return;
  // See shared/runtime/compile-cache.ts.
  if (process.argv[2] === "host" || process.argv[2] === "proxy") folder += "/nodes";
  process.env.NODE_COMPILE_CACHE = folder;
  module.enableCompileCache(folder);
  // A node that is killed would never write it.
  setTimeout(function () {
    module.flushCompileCache();
  }, 15000).unref();
}

/** Returns the time of the newest file or folder in one, so that a removed file counts, too. */
function newestIn(folder, fs) {
  return fs.readdirSync(folder, { withFileTypes: true }).reduce(function (newestMs, entry) {
    var path = folder + "/" + entry.name;
    var ms = entry.isDirectory() ? newestIn(path, fs) : fs.statSync(path).mtimeMs;
    return Math.max(newestMs, ms);
  }, fs.statSync(folder).mtimeMs);
}

/** Returns the program to run, relative to this file. */
function programIn(modules) {
  var fs = modules[1];
  var here = modules[2].dirname(fs.realpathSync(process.argv[1]));
  var top = here + "/../..";
  if (!fs.existsSync(here + "/main.ts")) return "../../dist/deploy/cli/main.js";
  var built = fs.statSync(top + "/dist/deploy/cli/main.js", { throwIfNoEntry: false });
  var isAsked = process.execArgv.indexOf("hotspare-source") !== -1;
  if (built === undefined || isAsked) return "./main.ts";
  var isNewer = SOURCES.some(function (folder) {
    return newestIn(top + "/" + folder, fs) > built.mtimeMs;
  });
  return isNewer ? "./main.ts" : "../../dist/deploy/cli/main.js";
}

if (isOlder(found, NEEDED)) {
  console.error(
    "hotspare: Node.js " +
      found +
      " is too old. Install " +
      NEEDED +
      " or newer, for a project with `npm install node@26` in its folder (HS_NODE_VERSION)",
  );
  process.exitCode = 78;
} else {
  void Promise.all([import("node:module"), import("node:fs"), import("node:path")]).then(function (modules) {
    keepCompiled(modules);
    return import(programIn(modules));
  });
}
