/** The keys for the place of the vault: a folder, a bucket, or the disks of three machines. */
import {
  bucketName,
  bucketPrefix,
  duration,
  filePath,
  flag,
  oneOf,
  storeUrl,
  threeNodes,
  vaultId,
  vaultPath,
  word,
} from "./checks.ts";
import { computed, inCommon, withDefault } from "./setting.ts";

const COMMON = { reload: "restart" } as const;

export const VAULT_SETTINGS = inCommon(COMMON, {
  "vault.directory": computed(vaultPath, "needed without `vault.s3.bucket`", {
    text: "The folder that all hosts see. With `vault.members` the folder for the vault on each of their disks.",
  }),
  "vault.members": computed(threeNodes, "none", {
    text: "Three hosts or proxies whose machines keep the vault on their own disks, instead of a shared folder ([how](vault.md#on-the-disks-of-three-machines)).",
    since: "0.3.0",
  }),
  "vault.id": computed(vaultId, "none until `hotspare init` writes it; with `vault.members`, derived from `cluster`", {
    text: "Id of the vault; a host refuses to start with another vault.",
  }),
  "vault.key": computed(filePath, "none: it is not encrypted", {
    text: "File with the key that encrypts everything in the vault; `hotspare vault key` makes it ([encryption](vault.md#encryption)).",
    since: "0.3.0",
    local: true,
  }),
  "vault.s3.bucket": computed(bucketName, "none", {
    text: "Bucket of an S3-compatible object store, instead of a folder. It must exist. Credentials are found in the same places as by Amazon's tools.",
  }),
  "vault.s3.prefix": computed(bucketPrefix, "none", {
    text: "Prefix of all names in the bucket; Hotspare touches nothing else.",
  }),
  "vault.s3.region": computed(word, "as the environment or the profile says", { text: "Region of the bucket." }),
  "vault.s3.endpoint": computed(storeUrl, "Amazon's", { text: "Address of another store, such as Ceph, MinIO or R2." }),
  "vault.s3.pathStyle": withDefault(flag, false, {
    text: "Whether the bucket is part of the path instead of the host name; most self-hosted stores need this.",
  }),
  "vault.s3.encryption": computed(oneOf("AES256", "aws:kms"), "as the bucket says", {
    text: "Encryption by the store.",
  }),
  "vault.s3.credentials": computed(filePath, "`~/.aws/credentials`", {
    text: "File with credentials, in Amazon's format.",
  }),
  "vault.s3.profile": computed(word, "`AWS_PROFILE`, else `default`", { text: "Profile in that file." }),
  "vault.s3.poll": withDefault(duration("100ms", "1m"), "2s", {
    text: "How often a standby looks for new records by itself. The primary also announces each record, so this only finds missed ones.",
  }),
});
