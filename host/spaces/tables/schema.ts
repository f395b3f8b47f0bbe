/**
 * Tables of spaces. New entries are only added at the end. A deleted document stays as a tombstone (`value` null), so
 * that the change feed reports it. A deleted space also loses its documents, files and tombstones.
 */
import { fileTables } from "../../app/files/file-tables.ts";
import { jobTables } from "../../app/jobs/tables/job-tables.ts";
import type { SchemaEntry } from "../../store/schema/schema-entries.ts";

/** The version of records that came with jobs. */
const JOBS_FORMAT = 2;

export const schema: readonly SchemaEntry[] = [
  {
    id: "spaces-1",
    sql: `
      create table spaces (
        space text primary key not null,
        title text,
        settings text not null,
        created_lsn integer not null,
        lsn integer not null
      ) strict;
      create table documents (
        space text not null,
        id text not null,
        value text,
        lsn integer not null,
        log_time_ms integer not null,
        primary key (space, id)
      ) strict;
      create index documents_by_lsn on documents (space, lsn);
    `,
  },
  fileTables,
  {
    // Purge floor of each space. It has its own table, because imported files may lack it.
    id: "spaces-2",
    sql: `
      create table change_floors (space text primary key not null, lsn integer not null) strict;
      create index document_tombstones on documents (log_time_ms) where value is null;
    `,
  },
  // Hotspare 0.1.0 knows none of these, and must be able to take over until the operator has finished the upgrade.
  { ...jobTables, records: JOBS_FORMAT },
  {
    id: "spaces-3",
    records: JOBS_FORMAT,
    sql: `
      create index jobs_claimed on jobs (until_ms) where state = 'running' and until_ms is not null;
      create index jobs_set_aside on jobs (id) where state = 'failed';
    `,
  },
];

/** Entity tags are LSNs, so an imported pool must never use one again. */
export const newestLsn = `select max(lsn) from (select max(lsn) as lsn from documents union all select max(lsn) from spaces
  union all select max(lsn) from file_entries union all select max(lsn) from change_floors)`;
