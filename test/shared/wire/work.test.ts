import { expect, test } from "vitest";
import { enteringText } from "../../../shared/wire/work.ts";

const entering = (host: string, epoch: number) =>
  ({ host, role: "taking-over", work: { what: "runs schema entry big", forMs: 4000 }, fence: { epoch } }) as const;

test("a deposed host is not named as the one that runs a schema entry", () => {
  expect(enteringText([entering("host-a", 2), entering("host-b", 3)])).toBe("host-b runs schema entry big for 4 s");
  expect(enteringText([entering("host-a", 2), { host: "host-b", role: "standby", fence: { epoch: 3 } }])).toBeNull();
});
