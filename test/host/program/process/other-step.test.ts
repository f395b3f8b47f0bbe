import { expect, test } from "vitest";
import { otherStepOf } from "../../../../host/program/process/other-step.ts";

test.each([
  [`cd "$HOTSPARE_FOLDER/.." && node server.js 2>&1`, null],
  [`mkdir -p $DATA/up && NAME="a; b" exec node_modules/.bin/strapi start`, null],
  [`npx prisma migrate deploy; '/opt/my tools/node' server.js`, null],
  [`cd /srv && sqlite3 $DATA/m.db 'insert into m values (1)' && node server.js`, "sqlite3"],
  [`STATE="$(cat $DATA/state)" node server.js`, "cat"],
  ["set -a; . ./.env; node server.js >> /var/log/shop.log 2>&1 </dev/null", null],
  [". ./migrate.sh && node server.js", "./migrate.sh"],
  ["node server.js < $DATA/state", "< $DATA/state"],
  ["node server.js >data/log", ">data/log"],
  ["./start.sh", "./start.sh"],
])("in %s the step that cannot wait for a takeover is %s", (command, step) => {
  expect(otherStepOf(command)).toBe(step);
});
