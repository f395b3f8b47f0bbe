/** What a host and its schema process say to one another. Both are always of one version. */
import type { Head } from "../../shared/formats/journal/head.ts";
import type { EncodedRecord, Operation } from "../../shared/formats/journal/record.ts";
import type { ThreadError } from "../../shared/runtime/threads/thread-error.ts";
import type { SchemaEntry } from "./schema/schema-entries.ts";

/** The only argument of `schema-main.ts`. */
export interface SchemaArgument {
  /** The store's database. */
  readonly file: string;
  readonly pool: string;
}

export type SchemaRequest =
  /** Run the missing entries, as many as fit into a record, and keep the transaction open. */
  | { readonly type: "run"; readonly entries: readonly SchemaEntry[] }
  /** Commit what `run` did: its record is published. */
  | { readonly type: "commit"; readonly head: Head }
  | { readonly type: "apply"; readonly sealed: EncodedRecord; readonly head: Head }
  /** Try the missing entries on a copy of the state, in the file `copy`. */
  | { readonly type: "try"; readonly entries: readonly SchemaEntry[]; readonly copy: string };

export type SchemaAnswer =
  /** `operations`: what `run` has to publish. `isPartial`: an entry takes more records. `rowBytes`: see `OperationsBatch`. */
  | {
      readonly type: "done";
      readonly operations: readonly Operation[];
      readonly isPartial: boolean;
      readonly rowBytes?: number | undefined;
    }
  | { readonly type: "failed"; readonly error: ThreadError };
