/** Corrects the advice in an error of the vault, which its program also gives for a cluster that has no vault yet. Pure. */

/** The end of HS_VAULT_MISSING, also from hosts of other versions. */
const FIRST_VAULT = /\.? If the configuration has no vault\.id yet, run `hotspare init` to create the vault/g;

/** For a cluster that runs, and so has had a vault: creating another one would only hide that the share is away. */
export const knownVaultText = (text: string): string => text.replaceAll(FIRST_VAULT, "");
