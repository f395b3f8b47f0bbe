/** A machine without a secret or certificate that it can use asks no member of the vault, and must not call them dead. */
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { membersRemark, memberStates } from "../../../../shared/vault/members/member-states.ts";
import type { MembersPlace } from "../../../../shared/vault/members-place.ts";
import { LocalMembers } from "./local-members.ts";

let members: LocalMembers;
beforeAll(async () => void (members = await LocalMembers.start()));
afterAll(() => members.close());

test("a member that has not started yet is named as what a new vault waits for", async () => {
  const fresh = await LocalMembers.startNew();
  onTestFinished(() => fresh.close());
  await fresh.stop(fresh.ids[2]!);
  const links = fresh.connect();
  await Promise.all(links.map(({ tried }) => tried));
  expect(membersRemark(memberStates(links))).toMatchObject({
    text: expect.stringMatching(/no answer from m-3 .* A new vault needs all three/),
    mend: expect.stringMatching(/^start hotspare member --id m-3\. Then, if the cluster is new, run hotspare init/),
  });
});

const ABSENT = "/absent/file";

test.each<[string, Partial<MembersPlace>, RegExp]>([
  ["secret file", { secret: { file: ABSENT } }, /^give this machine the secret of the other machines/],
  ["variable with the secret", { secret: { env: "HOTSPARE_ABSENT" } }, /^give this machine the secret of the other/],
  [
    "files for TLS",
    { tls: { cert: ABSENT, key: ABSENT, ca: ABSENT } },
    /^check the files of tls\.control on this machine/,
  ],
])("a machine without its %s does not know whether the members vote, and names its own cure", async (_, lost, mend) => {
  const links = members.connect({ ...members.place, ...lost });
  await Promise.all(links.map(({ tried }) => tried));
  const remark = membersRemark(memberStates(links));
  expect(remark.text).toMatch(/^this machine cannot ask the members of the vault, so it is not known here whether/);
  expect(remark.mend).toMatch(mend);
});
