import { hostname, userInfo } from "node:os";
import { expect, it } from "vitest";
import { currentOperator } from "../../../deploy/cli/cluster/current-operator.ts";

it.each([
  ["the user", {}, `${userInfo().username}@${hostname()}`],
  ["the person who called sudo, not the user of the nodes", { SUDO_USER: "ann" }, `ann@${hostname()}`],
  ["the one whom a program names", { SUDO_USER: "ann", HOTSPARE_OPERATOR: "bob" }, "bob"],
])("the audit names as the operator %s", (_, env, expected) => expect(currentOperator(env)).toBe(expected));
