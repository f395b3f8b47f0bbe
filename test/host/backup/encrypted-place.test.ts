/** What people read if a key does not fit a backup. */
import { generateIdentity } from "age-encryption";
import { expect, onTestFinished, test } from "vitest";
import { EncryptedPlace } from "../../../host/backup/encrypted-place.ts";
import { parsePoolId } from "../../../shared/ids.ts";
import { slot } from "../../../shared/position.ts";
import { recordName } from "../../../shared/vault/layout.ts";
import { TestDirectory } from "../../shared/vault/test-vaults.ts";

test("a backup without encryption is not called damaged if somebody names a key for it", async () => {
  const directory = new TestDirectory();
  onTestFinished(() => directory.remove());
  const clear = directory.open();
  const name = recordName(parsePoolId("main"), slot(1));
  await clear.put(name, Buffer.from("a record that nobody has encrypted"));
  const place = new EncryptedPlace(clear, [await generateIdentity()], directory.path);
  await expect(place.get(name, { offset: 0, maxBytes: 100 })).rejects.toThrow(/is not encrypted\. .* leave out --key/);
});
