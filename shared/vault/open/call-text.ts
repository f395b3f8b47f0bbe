/** What a call of a vault does, in the words of HS_VAULT_IO: "The vault failed to {action} {name}". */
import type { FolderSeries, VaultCall, VaultRequest } from "./vault-thread-messages.ts";

const ACTIONS: Readonly<Record<VaultCall, string>> = {
  put: "write",
  get: "read",
  list: "list",
  sync: "sync",
  remove: "remove",
  hint: "write",
  forbids: "report the rights of",
  space: "report",
  sweepTemporary: "clean up",
  fileSystem: "report",
};

export const callText = (request: VaultRequest): { readonly action: string; readonly name: string } => ({
  action: ACTIONS[request.call],
  name: nameOf(request),
});

export const foldersText = (parts: FolderSeries): string => parts.map(({ folder }) => folder).join(", ");

function nameOf(request: VaultRequest): string {
  if ("name" in request) return request.name;
  if ("folder" in request) return request.folder;
  if ("series" in request) return foldersText(request.series.flat());
  if (request.call === "space") return "its free space";
  return request.call === "fileSystem" ? "its file system" : "its temporary files";
}
