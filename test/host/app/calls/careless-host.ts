/** A host with the careless application. It is a real process, because the tests' own one reports each unhandled error. */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { afterAll, beforeAll, beforeEach, expect } from "vitest";
import { MAIN } from "../../../program.ts";
import { until } from "../../../until.ts";
import { temporaryFolder } from "../../../shared/config/example-config.ts";

export interface Line {
  readonly route?: string;
  readonly msg: string;
  readonly place?: string;
  readonly reason?: string;
  readonly path?: string;
  readonly address?: string;
  readonly err?: { readonly message: string };
}

export const APP = join(import.meta.dirname, "careless-app.ts");

/** Runs for all tests of the file that creates it. Each test begins with an empty log. */
export class CarelessHost {
  readonly logged: Line[] = [];
  readonly errors: string[] = [];
  host!: ChildProcess;
  address = "";
  readonly data = temporaryFolder();
  readonly #app: string;

  constructor(app = APP) {
    this.#app = app;
    beforeAll(async () => {
      await this.start();
      expect(await this.post("/first")).toBe("200");
    });
    beforeEach(() => void this.logged.splice(0));
    afterAll(() => void this.host.kill("SIGKILL"));
  }

  readonly start = async (): Promise<void> => {
    const { logged, errors } = this;
    // The last host has the lock of the folder until it has ended.
    if (this.address !== "" && this.host.exitCode === null) await once(this.host, "exit");
    const args = [MAIN, "host", "--standalone", "--app", this.#app, "--data", this.data, "--listen", "127.0.0.1:0"];
    const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "pipe"] });
    this.host = child;
    createInterface({ input: child.stdout }).on("line", (line) => logged.push(JSON.parse(line) as Line));
    createInterface({ input: child.stderr }).on("line", (line) => errors.push(line));
    await until(() => logged.some((line) => line.address !== undefined));
    this.address = `http://${logged.find((line) => line.address !== undefined)?.address}`;
  };

  /** Returns the status; `broken`: the answer has no end. */
  readonly post = async (path: string): Promise<string> => {
    const answer = await fetch(`${this.address}${path}`, { method: "POST" });
    const text = await answer.text().catch(() => null);
    return text === null ? "broken" : String(answer.status);
  };
}

/** Returns the line of the application in which the text stands after the route. */
export function placeOf(path: string, text: string): string {
  const file = readFileSync(APP, "utf8").includes(`"${path}"`) ? APP : APP.replace("-app.ts", "-results.ts");
  const lines = readFileSync(file, "utf8").split("\n");
  const route = lines.findIndex((line) => line.includes(`"${path}"`));
  return `${file}:${lines.findIndex((line, at) => at >= route && line.includes(text)) + 1}:`;
}
