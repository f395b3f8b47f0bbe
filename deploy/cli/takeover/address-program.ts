/** Looks for the program with which the address helper keeps connections while an address moves. */
import { accessSync, constants } from "node:fs";
import { join } from "node:path";

/** Where systemd looks for the programs of a unit. A user's own PATH often lacks `sbin`. */
export const PROGRAM_FOLDERS = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"];

export function hasNft(folders: readonly string[] = PROGRAM_FOLDERS): boolean {
  return folders.some((folder) => {
    try {
      accessSync(join(folder, "nft"), constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}
