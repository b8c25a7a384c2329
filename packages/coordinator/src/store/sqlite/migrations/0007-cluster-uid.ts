/**
 * Creates the table of all clusters that have existed, oldest first. An existing cluster's UID is its name
 * and creation time, so migrating an older database backup gives the same UID again. Deleted clusters are
 * found through their deletion requests. Even if the clock was set back, a deletion is dated before the
 * creation of the current cluster with that name.
 */
const IDENTITIES = `
CREATE TABLE cluster_identity (
  seq INTEGER PRIMARY KEY, uid TEXT NOT NULL UNIQUE, name TEXT NOT NULL, deleted_at INTEGER,
  first_event INTEGER NOT NULL DEFAULT 0, first_audit INTEGER NOT NULL DEFAULT 0
) STRICT;
CREATE INDEX identities_by_name ON cluster_identity(name, seq);
INSERT OR IGNORE INTO cluster_identity (uid, name, deleted_at)
SELECT cluster || '.deleted-' || asked_at, cluster, min(
  coalesce((
    SELECT min(ended_at) FROM run WHERE run.cluster = request.cluster AND started_at >= asked_at AND json_extract(state, '$.kind') = 'done'
  ), asked_at),
  coalesce((SELECT created_at - 1 FROM cluster WHERE name = request.cluster), 9007199254740991)
) FROM request WHERE kind = 'delete-cluster' AND state = 'done' ORDER BY asked_at;
ALTER TABLE cluster ADD COLUMN uid TEXT NOT NULL DEFAULT '';
UPDATE cluster SET uid = name || '.' || created_at;
INSERT INTO cluster_identity (uid, name) SELECT uid, name FROM cluster ORDER BY created_at;
`

const EXISTING = 'SELECT uid FROM cluster WHERE name = NEW.cluster'
const LATEST = 'SELECT uid FROM cluster_identity WHERE name = NEW.cluster ORDER BY seq DESC LIMIT 1'

/**
 * Adds the column `cluster_uid` to a table. An existing row gets the UID of the cluster that had the row's
 * cluster name at the row's time. A trigger fills the column of each new row, so that writers only need to
 * know the name.
 */
const ownedByCluster = (table: string, time: string, owner: string): string => `
ALTER TABLE ${table} ADD COLUMN cluster_uid TEXT;
UPDATE ${table} SET cluster_uid = (
  SELECT uid FROM cluster_identity
  WHERE name = ${table}.cluster AND (deleted_at IS NULL OR deleted_at >= ${table}.${time}) ORDER BY seq LIMIT 1
) WHERE cluster IS NOT NULL;
CREATE TRIGGER ${table}_owner AFTER INSERT ON ${table} WHEN NEW.cluster IS NOT NULL AND NEW.cluster_uid IS NULL
BEGIN UPDATE ${table} SET cluster_uid = (${owner}) WHERE rowid = NEW.rowid; END;
`

/** Plans and join tokens can be created before their cluster, so they have no UID until it exists. */
const OWNERS = [
  ownedByCluster('forecast', 'created_at', EXISTING),
  ownedByCluster('join_token', 'created_at', EXISTING),
  ownedByCluster('api_token', 'created_at', LATEST),
  ownedByCluster('run', 'started_at', LATEST),
  ownedByCluster('orders', 'created_at', LATEST),
  ownedByCluster('request', 'asked_at', LATEST),
].join('')

/**
 * Assigns valid API tokens to the existing cluster, because deleting a cluster revoked its API tokens.
 * Deleting a cluster didn't revoke its join tokens, so this migration revokes them.
 */
const TOKENS = `
UPDATE api_token SET cluster_uid = (SELECT uid FROM cluster WHERE name = api_token.cluster)
WHERE revoked_at IS NULL AND cluster IN (SELECT name FROM cluster);
UPDATE join_token SET revoked_at = (SELECT deleted_at FROM cluster_identity WHERE uid = cluster_uid)
WHERE revoked_at IS NULL;
`

const firstLine = (table: string): string => `coalesce(
  (SELECT min(seq) FROM ${table} WHERE cluster = cluster_identity.name AND at >= coalesce(
    (SELECT min(started_at) FROM run WHERE cluster_uid = cluster_identity.uid),
    (SELECT created_at FROM cluster WHERE uid = cluster_identity.uid)
  )),
  (SELECT coalesce(max(seq), 0) + 1 FROM ${table})
)`

/**
 * For a cluster that reused a name, records the sequence numbers of its first event and audit entry. Earlier
 * entries belong to its predecessors.
 */
const LOGS = `
UPDATE cluster_identity SET first_event = ${firstLine('event')}, first_audit = ${firstLine('audit')}
WHERE seq > (SELECT min(seq) FROM cluster_identity AS same WHERE same.name = cluster_identity.name);
`

const PLANS = `
ALTER TABLE cluster ADD COLUMN generation INTEGER NOT NULL DEFAULT 0;
ALTER TABLE forecast ADD COLUMN base_revision TEXT;
DROP INDEX forecasts_of_cluster;
CREATE INDEX forecasts_of_cluster ON forecast(cluster, created_at, approved_at, id, quiet, cluster_uid, base_revision);
`

const JSON_VERSIONS =
  'setting host join_token cluster forecast forecast_note run orders request event receiver'
    .split(' ')
    .map((table) => `ALTER TABLE ${table} ADD COLUMN json_version INTEGER NOT NULL DEFAULT 1;`)
    .join('\n')

/** Adds cluster UIDs, the revision that a plan was made from, and the version of each row's JSON. */
export const CLUSTER_UID_MIGRATION = [IDENTITIES, OWNERS, TOKENS, LOGS, PLANS, JSON_VERSIONS].join('')
