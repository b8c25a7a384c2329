// The tables through which coordinators share files and discover each other. They exist only on PostgreSQL,
// and backups leave them out. A standby uses these tables before it is allowed to migrate the schema, so
// later versions may only add columns.

export const SHARED_TABLES_SQL = `
create table shared_file (
  path text collate "C" primary key,
  revision bigint not null,
  content text collate "C",
  size bigint not null,
  sha256 text not null,
  modified_at bigint not null
);
create index shared_file_revision on shared_file (revision);

create table shared_chunk (
  content text collate "C" not null,
  seq integer not null,
  data bytea not null,
  primary key (content, seq)
);
alter table shared_chunk alter column data set storage external;

create table coordinator (
  id text collate "C" primary key,
  details text not null,
  seen_at bigint not null
);
`

export type SharedSchema = {
  shared_file: {
    /** Relative to the data directory. */
    path: string
    /** Rises with each change, and is at least the database's time in ms. */
    revision: number
    /** Names the file's chunks. Null records that the file was deleted. */
    content: string | null
    size: number
    sha256: string
    modified_at: number
  }
  shared_chunk: { content: string; seq: number; data: Buffer }
  /** `seen_at` is by the database's clock. */
  coordinator: { id: string; details: string; seen_at: number }
}
