/** Adds web sessions, the audit log, notification channels, and each plan's spec text and who discarded it. */
export const PAGE_AND_AUDIT_MIGRATION = `
CREATE TABLE session (
  cookie TEXT PRIMARY KEY, key TEXT NOT NULL, token_id TEXT NOT NULL, wall INTEGER NOT NULL,
  since INTEGER NOT NULL, input_at INTEGER NOT NULL, ends_at INTEGER NOT NULL
) STRICT;
CREATE TABLE audit (
  seq INTEGER PRIMARY KEY, at INTEGER NOT NULL, who TEXT NOT NULL, token TEXT NOT NULL, via TEXT NOT NULL,
  "from" TEXT NOT NULL, what TEXT NOT NULL, "on" TEXT NOT NULL, cluster TEXT, "plan" TEXT, hash TEXT,
  outcome TEXT NOT NULL, "of" INTEGER, why TEXT, "before" TEXT NOT NULL, digest TEXT NOT NULL
) STRICT;
CREATE INDEX audit_outcomes ON audit("of");
CREATE TABLE receiver (
  name TEXT PRIMARY KEY, shown TEXT NOT NULL CHECK (json_valid(shown)), boxed BLOB NOT NULL,
  notices TEXT NOT NULL CHECK (json_valid(notices))
) STRICT;
CREATE TABLE forecast_note (
  id TEXT PRIMARY KEY REFERENCES forecast(id) ON DELETE CASCADE, spec TEXT, discarded_by TEXT
) STRICT;
`
