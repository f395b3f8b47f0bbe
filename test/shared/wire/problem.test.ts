/** The error that a client gets names no folder of the server, also if that has spaces in its name. */
import { expect, test } from "vitest";
import { HotspareError } from "../../../shared/errors.ts";
import { problemOf } from "../../../shared/wire/problem.ts";

test.for([
  ["data in /home/ann/my web/srv/shop.db, which is local", "data in …, which is local"],
  ["data in /home/My Very Own Shop/old copy/shop.db is local", "data in … is local"],
  ["cannot move /srv/a to /srv/b", "cannot move … to …"],
  ["move /srv/shop.db to $DATA/shop.db", "move … to $DATA/shop.db"],
  ["it has /srv/shop. See docs/servers.md", "it has … See docs/servers.md"],
  ["it has /srv/shop; see docs/servers.md", "it has …; see docs/servers.md"],
  ["denied. /srv/my vault belongs to root with mode 700, but this process runs as ann", "denied"],
])("a client sees no path of: %s", ([reason = "", shown]) => {
  const error = new HotspareError("HS_VAULT_IO", { action: "write", name: "a record", reason });
  expect(problemOf(error).details["reason"]).toBe(shown);
});

test("the client of a server learns which file is misplaced, and not in which folder", () => {
  const reason = "the program keeps its data in /home/ann/my web/shop.db, which other hosts do not have";
  const error = new HotspareError("HS_APP_INVALID", { app: "run", reason }, { message: reason });
  expect(problemOf(error).detail).toBe("the program keeps its data in …/shop.db, which other hosts do not have");
  expect(problemOf(error).details["reason"]).toBe(problemOf(error).detail);
});
