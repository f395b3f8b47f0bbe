/**
 * Follows docs/install.md word for word, from three empty machines to a cluster that has lost one. Only addresses are replaced. Needs root, `ip` and `sudo`.
 */
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFailed, onTestFinished } from "vitest";
import { INSTALLED } from "../../deploy/cli/terminal/command.ts";
import { keepFolder } from "../kept-folder.ts";
import { root } from "../source-code.ts";
import { until } from "../until.ts";
import type { Status } from "./nodes.ts";
import { Lan, whyNoLan } from "./lan.ts";
import { PageMachine } from "./page-machine.ts";

const MACHINES = ["first", "second", "third"] as const;
/** As the page writes them. */
const ADDRESSES = { "10.0.0.11": "first", "10.0.0.12": "second", "10.0.0.13": "third" } as const;

interface Block {
  /** `null`: a file to save. */
  readonly machines: readonly string[] | null;
  readonly text: string;
}

/** Returns what a reader types and saves, in order. */
function blocksOf(page: string): readonly Block[] {
  return [...page.matchAll(/^```(\w*)\n([\s\S]*?)^```/gm)].map(([, language, text = ""]) => {
    if (language === "yaml") return { machines: null, text };
    const [, where = ""] = /^# on (?:the )?(each|first|second|third)\b/.exec(text) ?? [];
    const named = where === "each" ? MACHINES : [where];
    return { machines: named, text };
  });
}

function packInto(shared: string): void {
  const npm = (...args: readonly string[]): void => {
    const { status, stderr } = spawnSync("npm", args, {
      cwd: root,
      encoding: "utf8",
      env: { ...process.env, npm_config_cache: join(shared, "npm") },
    });
    expect([args[0], status, status === 0 ? "" : stderr]).toEqual([args[0], 0, ""]);
  };
  npm("pack", "--pack-destination", shared);
  const trial = join(shared, "trial");
  mkdirSync(trial);
  npm("install", "--ignore-scripts", "--no-audit", "--no-fund", "--prefix", trial, join(shared, archive));
}

const { version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as { readonly version: string };
const archive = `hotspare-${version}.tgz`;
const why = whyNoLan() ?? (spawnSync("sudo", ["--version"]).error ? "there is no sudo" : null);

describe.skipIf(why !== null)(`docs/install.md${why === null ? "" : ` (${why})`}`, () => {
  it("leads to a cluster of three machines that survives the loss of one", async () => {
    const folder = mkdtempSync(join(tmpdir(), "hotspare-install-"));
    const shared = join(folder, "shared");
    mkdirSync(shared);
    const lan = new Lan([...MACHINES]);
    const machines = new Map<string, PageMachine>();
    const machine = (id: string): PageMachine => {
      const found = machines.get(id);
      if (found === undefined) throw new Error(`the page names no machine ${id}`);
      return found;
    };
    onTestFailed(() => void process.stderr.write(`the machines' folder is kept: ${keepFolder(folder)}\n`));
    onTestFinished(async () => {
      for (const each of machines.values()) await each.crash();
      lan.remove();
    });
    packInto(shared);
    for (const id of MACHINES)
      machines.set(id, new PageMachine({ folder: join(folder, id), shared, launcher: lan.launcher(id) }));
    for (const id of MACHINES) await machine(id).type(`cp /run/shared/${archive} /tmp/`);

    const steps = /^## The steps$([\s\S]*?)^## /m.exec(readFileSync(join(root, "docs/install.md"), "utf8"))?.[1] ?? "";
    const text = Object.entries(ADDRESSES).reduce(
      (all, [address, id]) => all.replaceAll(address, lan.address(id)),
      steps,
    );
    const answers: string[] = [];
    for (const { machines: where, text: lines } of blocksOf(text)) {
      if (where === null) await machine("first").save("/etc/hotspare/hotspare.yaml", lines);
      if (lines.includes("curl")) await settled(machine("third"), answers.length === 0 ? 2 : 0);
      for (const id of where ?? []) {
        if (id !== "first") await machine(id).receive(lan.address(id));
        const out = await machine(id).type(lines);
        expect(out).not.toMatch(/\bwarn/i);
        if (lines.includes("curl")) answers.push(out);
        if (lines.includes("systemctl reboot")) await machine(id).crash();
      }
    }
    const before = '[{"text":"before"}]\n';
    expect(answers[0]?.match(/^\[.*\n/gm)).toEqual([before, before, before]);
    expect(answers[1]).toContain('[{"text":"before"},{"text":"after"}]');
    expect(answers[1]).toContain("host-a");

    machines.set("first", new PageMachine({ folder: join(folder, "first"), shared, launcher: lan.launcher("first") }));
    await machine("first").type("systemctl default");
    await settled(machine("first"), 2);
    expect(await machine("second").type("echo 'hotspare status' | sudo -u hotspare -s")).toContain("host-a");
    await machine("third").type(`echo 'import { addJob } from "hotspare"; addJob.name;' > /opt/hotspare/app.ts
sudo -u hotspare node /opt/hotspare/app.ts`);
    await makeSlips(machine("first"));
  });
});

/** `init` without its option, a project with a cluster of its own, and a secret that was copied without `chown`. */
async function makeSlips(machine: PageMachine): Promise<void> {
  const inProject = (line: string): Promise<string> =>
    machine.type(`mkdir -p /srv/shop; cd /srv/shop; ${line} 2>&1 || true`);
  expect(await inProject("sudo -u hotspare hotspare init --yes")).toContain(`Nothing is missing: ${INSTALLED}`);
  expect(await inProject("hotspare config check")).not.toContain("For the installed cluster");
  await inProject("hotspare init --yes --config ./hotspare.yaml");
  expect(await inProject("hotspare config check")).toContain("this uses /srv/shop/hotspare.yaml");

  await machine.type("chown root: /etc/hotspare/cluster.key");
  const [, cure = "false"] = /run (chown \d+ \S+)/.exec(await inProject(`hotspare doctor --config ${INSTALLED}`)) ?? [];
  await machine.type(`${cure}\nsudo -u hotspare test -r /etc/hotspare/cluster.key`);
}

/** Waits until the pool is served, with so many standbys at least. */
async function settled(machine: PageMachine, standbys: number): Promise<void> {
  await until(
    async () => {
      const out = await machine.type("sudo -u hotspare hotspare status --json || true");
      const { pools } = JSON.parse(out.split("\n")[0] ?? "") as Partial<Status>;
      return pools?.[0]?.state === "serving" && pools[0].standbys.length >= standbys;
    },
    { everyMs: 500 },
  );
}
