import { expect, test } from "vitest";
import { watchNpmParent } from "../../../deploy/cli/run/npm-parent.ts";

class Steps {
  parent = 100;
  gone = 0;
  due: (() => void) | null = null;
  readonly clock = {
    monotonicMs: () => 0,
    wallMs: () => 0,
    after: (_: number, run: () => void) => {
      this.due = run;
      return () => void (this.due = null);
    },
  };

  watch(env: Readonly<Record<string, string>>): () => void {
    const { clock } = this;
    return watchNpmParent({ env, clock, parentPid: () => this.parent, gone: () => (this.gone += 1) });
  }

  look(): void {
    const { due } = this;
    this.due = null;
    due?.();
  }
}

const NPM = { npm_execpath: "/usr/lib/npm" };

test("up notices once that npm was ended without passing the signal on", () => {
  const steps = new Steps();
  steps.watch(NPM);
  steps.look();
  expect(steps.gone).toBe(0);
  steps.parent = 1;
  steps.look();
  steps.look();
  expect(steps.gone).toBe(1);
});

test("up ignores the end of its shell if npm did not start it", () => {
  const steps = new Steps();
  steps.watch({});
  steps.parent = 1;
  steps.look();
  expect(steps.gone).toBe(0);
});

test("up stops watching npm after its own stop", () => {
  const steps = new Steps();
  steps.watch(NPM)();
  expect(steps.due).toBeNull();
});
