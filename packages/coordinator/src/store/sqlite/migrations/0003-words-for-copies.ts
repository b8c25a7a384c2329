/** Adds the table with each backup's uploader and provenance, filled from the earlier upload orders. */
export const BACKUP_PROVENANCE_MIGRATION = `
CREATE TABLE copy (
  cluster TEXT NOT NULL, name TEXT NOT NULL, sha256 TEXT NOT NULL, host_id TEXT,
  word TEXT NOT NULL CHECK (word IN ('asked', 'shared', 'alone')), PRIMARY KEY (cluster, name)
) STRICT;
INSERT OR REPLACE INTO copy
SELECT cluster, json_extract(CAST(bytes AS TEXT), '$.params.snapshot.name'),
  json_extract(CAST(bytes AS TEXT), '$.params.snapshot.sha256'), host_id,
  CASE WHEN json_extract(CAST(bytes AS TEXT), '$.params.snapshot.name') LIKE 'manual-%' THEN 'asked' ELSE 'alone' END
FROM orders WHERE kind = 'snapshot.copy' AND json_extract(state, '$.kind') = 'done' ORDER BY ended_at;
`
