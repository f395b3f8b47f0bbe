/** `hotspare token`: creates a token for spaces or for an operator, and prints the configuration entry that accepts it. Changes nothing. */
import type { Command } from "commander";
import { clusterName, oneOf, someOf, spaceNames, type Check } from "../../../shared/config/settings/checks.ts";
import { RIGHTS, type Right } from "../../../shared/config/settings/token-settings.ts";
import { ROLES, type OperatorRole } from "../../../shared/config/settings/operator-settings.ts";
import { withExample, withJson, type CommandContext, type JsonOption } from "../terminal/command.ts";
import { makeSpaceToken, operatorEntryText, tokenEntryText } from "./make-token.ts";
import { readChecked } from "../terminal/option-values.ts";

interface TokenOptions extends JsonOption {
  readonly spaces: readonly string[];
  readonly rights: readonly Right[];
  readonly role?: OperatorRole;
}

export function tokenCommand(command: Command, { random, print }: CommandContext): void {
  command
    .description(
      "Creates a token for spaces, or with --role for a person or program that uses the page and the admin API from another machine. Prints the configuration entry that accepts it. Changes nothing.",
    )
    .argument("<id>", "name of the token, for people", (text) => readChecked(clusterName, text))
    .option(
      "--spaces <names>",
      "names of spaces, separated by commas; a final * stands for any ending",
      listed(spaceNames),
      ["*"],
    )
    .option("--rights <rights>", `rights, separated by commas: ${RIGHTS.join(", ")}`, listed(someOf(...RIGHTS)), [
      "read",
      "write",
    ])
    .option("--role <role>", `for an operator instead of spaces: ${ROLES.join(" or ")}`, (text) =>
      readChecked(oneOf(...ROLES), text),
    );
  withExample(withJson(command), "hotspare token shop --spaces 'shop-*,news' --rights read,write").action(
    (id: string, { spaces, rights, role, json }: TokenOptions) => {
      const { text, sha256 } = makeSpaceToken(random);
      if (role !== undefined) {
        if (json) return print(JSON.stringify({ token: text, entry: { id, sha256, role } }));
        return print(`The token, shown only here:
  ${text}
Add this to the list operators of hotspare.yaml on the machines of the proxies:
  ${operatorEntryText(id, sha256, role)}`);
      }
      const entry = { id, sha256, spaces, rights };
      if (json) return print(JSON.stringify({ token: text, entry }));
      print(`The token, shown only here:
  ${text}
Add this to the list tokens of hotspare.yaml on every machine:
  ${tokenEntryText(entry)}`);
    },
  );
}

const listed =
  <T>(check: Check<T>) =>
  (text: string): T =>
    readChecked(check, text.split(","));
