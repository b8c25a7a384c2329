/** Adds rollouts and their items. */
export const ROLLOUTS_MIGRATION = `
CREATE TABLE rollout (
  id TEXT PRIMARY KEY, created_at INTEGER NOT NULL, approved_at INTEGER, ended_at INTEGER,
  body TEXT NOT NULL CHECK (json_valid(body)), json_version INTEGER NOT NULL
) STRICT;
CREATE TABLE rollout_item (
  rollout_id TEXT NOT NULL REFERENCES rollout(id) ON DELETE CASCADE, name TEXT NOT NULL,
  state TEXT NOT NULL, cluster_uid TEXT, forecast_id TEXT,
  body TEXT NOT NULL CHECK (json_valid(body)), json_version INTEGER NOT NULL,
  PRIMARY KEY (rollout_id, name)
) STRICT;
CREATE INDEX rollouts_by_end ON rollout(ended_at);
CREATE INDEX rollouts_not_approved ON rollout(created_at) WHERE approved_at IS NULL;
CREATE INDEX rollout_items_by_plan ON rollout_item(forecast_id);
`
