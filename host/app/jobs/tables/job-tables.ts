/**
 * The tables of jobs. They belong to the application, which has jobs if its schema contains this entry.
 * `docs/formats.md` lists the columns.
 *
 * - `jobs`: one row each. `later`: due at `due_ms`; `waiting`: may begin; `alone`: its process ended while it
 *   ran, and such jobs begin one at a time; `running`: `worker` has it, until `until_ms` if it came over HTTP; `done` and `failed` have ended.
 * - `job_steps`: results of finished steps of a job that has not ended.
 * - `job_schedules`: the last planned run of each schedule, and the next one while the application has the schedule.
 * - `job_workers`: the last sign of life of each worker, if several hosts run workers.
 * - `job_limits`: whether an operator has paused the jobs of a name, and when their rate allows the next one.
 * - `job_guard`: one row, whose check makes a commit fail if its job has another owner by now.
 */
import type { SchemaEntry } from "../../../store/schema/schema-entries.ts";

export const jobTables: SchemaEntry = {
  id: "hotspare-jobs-1",
  sql: `
    create table jobs (
      id text primary key not null,
      name text not null,
      data text not null,
      state text not null check (state in ('later', 'waiting', 'alone', 'running', 'done', 'failed')),
      priority integer not null,
      due_ms integer not null,
      token integer not null default 0,
      failures integer not null default 0,
      crashes integer not null default 0,
      worker text,
      until_ms integer,
      error text,
      began_ms integer,
      ended_ms integer
    ) strict, without rowid;
    create index jobs_waiting on jobs (name, priority desc, due_ms, id) where state = 'waiting';
    create index jobs_alone on jobs (due_ms) where state = 'alone';
    create index jobs_later on jobs (due_ms) where state = 'later';
    create index jobs_running on jobs (worker) where state = 'running';
    create index jobs_done on jobs (ended_ms, name, began_ms) where state = 'done';
    create index jobs_failed on jobs (name, ended_ms) where state = 'failed';
    create table job_steps (
      job text not null,
      name text not null,
      result text not null,
      primary key (job, name)
    ) strict, without rowid;
    create table job_schedules (
      name text primary key not null,
      job text not null,
      last_ms integer not null,
      next_ms integer
    ) strict, without rowid;
    create table job_workers (
      worker text primary key not null,
      seen_ms integer not null
    ) strict, without rowid;
    create table job_limits (
      name text primary key not null,
      paused integer not null default 0,
      free_ms integer not null default 0
    ) strict, without rowid;
    create table job_guard (
      only_row integer primary key check (only_row = 1),
      is_owner integer not null check (is_owner = 1)
    ) strict;
  `,
};

/** What SQLite says to an application that lacks them, and what to do. */
export const MISSING_JOB_TABLE = /no such table: (?:jobs|job_steps|job_schedules|job_workers|job_limits|job_guard)$/;
export const NO_JOB_TABLES = "the application has no tables for jobs. Add jobTables to its schema";
