import { API_LEVEL } from '@drover/protocol'
import { SHARED_TABLES_SQL } from '../shared-files.ts'

/** Text is compared by its bytes, as in SQLite, whatever the database's locale is. */
const TEXT = 'text COLLATE "C"'
const JSON_VERSION = 'json_version bigint NOT NULL DEFAULT 1'

/**
 * Creates a table of the store, with the column for `insertionOrder`. JSON is text, because jsonb refuses an
 * escaped NUL and changes the bytes.
 */
const table = (name: string, columns: string): string =>
  `CREATE TABLE ${name} (${columns}, rowid bigint GENERATED ALWAYS AS IDENTITY UNIQUE);`

const TABLES = Object.entries({
  setting: `key ${TEXT} PRIMARY KEY, value ${TEXT} NOT NULL, ${JSON_VERSION}`,
  host: `id ${TEXT} PRIMARY KEY, name ${TEXT} NOT NULL UNIQUE, public_key bytea NOT NULL UNIQUE,
    seal_key bytea NOT NULL, seal_serial bigint NOT NULL,
    state ${TEXT} NOT NULL CHECK (state IN ('pending', 'active', 'suspended', 'revoked')),
    labels ${TEXT} NOT NULL, role ${TEXT} NOT NULL, cluster_limit ${TEXT}, token_id ${TEXT}, address ${TEXT},
    hostname ${TEXT} NOT NULL, agent_version ${TEXT} NOT NULL, machine ${TEXT} NOT NULL,
    boot_count bigint NOT NULL, journal_count bigint NOT NULL, enrolled_at bigint NOT NULL, last_seen bigint,
    findings ${TEXT} NOT NULL, inventory ${TEXT} NOT NULL, facts ${TEXT}, ${JSON_VERSION},
    capability bigint NOT NULL DEFAULT 1`,
  join_token: `id ${TEXT} PRIMARY KEY, public_key bytea NOT NULL, uses_left bigint NOT NULL CHECK (uses_left >= 0),
    role ${TEXT} NOT NULL, cluster ${TEXT}, cidrs ${TEXT} NOT NULL, labels ${TEXT} NOT NULL,
    approve ${TEXT} NOT NULL, replaces ${TEXT}, created_by ${TEXT} NOT NULL, created_at bigint NOT NULL,
    expires_at bigint NOT NULL, revoked_at bigint, cluster_uid ${TEXT}, ${JSON_VERSION},
    creator_role ${TEXT} NOT NULL DEFAULT 'operator'`,
  token_spend: `token_id ${TEXT}, host_id ${TEXT}, at bigint NOT NULL, PRIMARY KEY (token_id, host_id)`,
  api_token: `id ${TEXT} PRIMARY KEY, digest bytea NOT NULL, role ${TEXT} NOT NULL, owner ${TEXT} NOT NULL,
    created_at bigint NOT NULL, expires_at bigint NOT NULL, revoked_at bigint, cluster ${TEXT},
    created_by ${TEXT}, cluster_uid ${TEXT}, api_level bigint, rotated_from ${TEXT}`,
  cluster: `name ${TEXT} PRIMARY KEY, revision bigint NOT NULL, spec ${TEXT} NOT NULL, settled ${TEXT} NOT NULL,
    created_at bigint NOT NULL, uid ${TEXT} NOT NULL DEFAULT '', generation bigint NOT NULL DEFAULT 0, ${JSON_VERSION}`,
  secret: `id ${TEXT} PRIMARY KEY, boxed bytea NOT NULL, created_at bigint NOT NULL`,
  forecast: `id ${TEXT} PRIMARY KEY, cluster ${TEXT} NOT NULL, hash ${TEXT} NOT NULL, bytes bytea NOT NULL,
    created_at bigint NOT NULL, created_by ${TEXT} NOT NULL, approved_at bigint, approved_by ${TEXT},
    quiet bigint NOT NULL DEFAULT 0, cluster_uid ${TEXT}, base_revision ${TEXT}, ${JSON_VERSION}`,
  run: `id ${TEXT} PRIMARY KEY, cluster ${TEXT} NOT NULL, forecast_id ${TEXT} NOT NULL REFERENCES forecast(id),
    state ${TEXT} NOT NULL, spent ${TEXT} NOT NULL, approved_by ${TEXT} NOT NULL, started_at bigint NOT NULL,
    ended_at bigint, planned bigint, cluster_uid ${TEXT}, ${JSON_VERSION}`,
  orders: `id ${TEXT} PRIMARY KEY, run_id ${TEXT}, request_id ${TEXT}, cluster ${TEXT} NOT NULL,
    host_id ${TEXT} NOT NULL, kind ${TEXT} NOT NULL, action_key ${TEXT} NOT NULL, class ${TEXT} NOT NULL,
    change_host ${TEXT}, attempt bigint NOT NULL, state ${TEXT} NOT NULL, bytes bytea NOT NULL,
    signature bytea NOT NULL, created_at bigint NOT NULL, ended_at bigint, cluster_uid ${TEXT}, ${JSON_VERSION}`,
  request: `id ${TEXT} PRIMARY KEY, kind ${TEXT} NOT NULL, cluster ${TEXT} NOT NULL, params ${TEXT} NOT NULL,
    asked_by ${TEXT} NOT NULL, asked_at bigint NOT NULL, state ${TEXT} NOT NULL, message ${TEXT}, answer ${TEXT},
    cluster_uid ${TEXT}, ${JSON_VERSION}`,
  wait: `cluster ${TEXT}, key ${TEXT}, since bigint NOT NULL, PRIMARY KEY (cluster, key)`,
  fence: `resource ${TEXT} PRIMARY KEY, value bigint NOT NULL`,
  artifact: `sha256 ${TEXT} PRIMARY KEY, name ${TEXT} NOT NULL, kind ${TEXT} NOT NULL, version ${TEXT} NOT NULL,
    arch ${TEXT} NOT NULL, size bigint NOT NULL, added_at bigint NOT NULL`,
  event: `seq bigint PRIMARY KEY, at bigint NOT NULL, cluster ${TEXT}, host ${TEXT}, run ${TEXT},
    said ${TEXT} NOT NULL, ${JSON_VERSION}`,
  idempotency: `key ${TEXT}, principal ${TEXT}, digest ${TEXT} NOT NULL, status bigint NOT NULL,
    body ${TEXT} NOT NULL, at bigint NOT NULL, PRIMARY KEY (key, principal)`,
  copy: `cluster ${TEXT}, name ${TEXT}, sha256 ${TEXT} NOT NULL, host_id ${TEXT},
    word ${TEXT} NOT NULL CHECK (word IN ('asked', 'shared', 'alone')), PRIMARY KEY (cluster, name)`,
  session: `cookie ${TEXT} PRIMARY KEY, key ${TEXT} NOT NULL, token_id ${TEXT} NOT NULL, wall bigint NOT NULL,
    since bigint NOT NULL, input_at bigint NOT NULL, ends_at bigint NOT NULL`,
  audit: `seq bigint PRIMARY KEY, at bigint NOT NULL, who ${TEXT} NOT NULL, token ${TEXT} NOT NULL,
    via ${TEXT} NOT NULL, "from" ${TEXT} NOT NULL, what ${TEXT} NOT NULL, "on" ${TEXT} NOT NULL, cluster ${TEXT},
    plan ${TEXT}, hash ${TEXT}, outcome ${TEXT} NOT NULL, "of" bigint, why ${TEXT}, "before" ${TEXT} NOT NULL,
    digest ${TEXT} NOT NULL`,
  receiver: `name ${TEXT} PRIMARY KEY, shown ${TEXT} NOT NULL, boxed bytea NOT NULL, notices ${TEXT} NOT NULL,
    ${JSON_VERSION}`,
  forecast_note: `id ${TEXT} PRIMARY KEY REFERENCES forecast(id) ON DELETE CASCADE, spec ${TEXT},
    discarded_by ${TEXT}, ${JSON_VERSION}`,
  cluster_identity: `seq bigint PRIMARY KEY, uid ${TEXT} NOT NULL UNIQUE, name ${TEXT} NOT NULL, deleted_at bigint,
    first_event bigint NOT NULL DEFAULT 0, first_audit bigint NOT NULL DEFAULT 0`,
  rollout: `id ${TEXT} PRIMARY KEY, created_at bigint NOT NULL, approved_at bigint, ended_at bigint,
    body ${TEXT} NOT NULL, json_version bigint NOT NULL`,
  rollout_item: `rollout_id ${TEXT} REFERENCES rollout(id) ON DELETE CASCADE, name ${TEXT}, state ${TEXT} NOT NULL,
    cluster_uid ${TEXT}, forecast_id ${TEXT}, body ${TEXT} NOT NULL, json_version bigint NOT NULL,
    PRIMARY KEY (rollout_id, name)`,
}).map(([name, columns]) => table(name, columns))

const INDEXES = `
CREATE UNIQUE INDEX one_open_run ON run(cluster) WHERE ended_at IS NULL;
-- A key holds the params of its step, which can be too long for an index entry.
CREATE UNIQUE INDEX one_open_order ON orders(cluster, md5(action_key)) WHERE ended_at IS NULL;
CREATE INDEX orders_of_run ON orders(run_id);
CREATE INDEX forecasts_of_cluster ON forecast(cluster, rowid);
CREATE INDEX forecasts_not_approved ON forecast(created_at) WHERE approved_at IS NULL;
CREATE INDEX run_of_forecast ON run(forecast_id);
CREATE INDEX runs_of_cluster ON run(cluster, ended_at);
CREATE INDEX runs_by_start ON run(started_at);
CREATE INDEX runs_by_end ON run(ended_at);
CREATE INDEX orders_by_end ON orders(ended_at);
CREATE INDEX upkeep_by_end ON orders(ended_at) WHERE run_id IS NULL AND signature <> '';
CREATE INDEX requests_by_time ON request(asked_at);
CREATE INDEX open_requests ON request(cluster) WHERE state = 'open';
CREATE INDEX answers_by_time ON request(asked_at) WHERE answer IS NOT NULL;
CREATE INDEX replays_by_time ON idempotency(at);
CREATE INDEX rollouts_by_end ON rollout(ended_at);
CREATE INDEX rollouts_not_approved ON rollout(created_at) WHERE approved_at IS NULL;
CREATE INDEX rollout_items_by_plan ON rollout_item(forecast_id);
CREATE INDEX audit_outcomes ON audit("of");
CREATE INDEX identities_by_name ON cluster_identity(name, seq);`

/**
 * Numbers rows from a counter table. A PostgreSQL sequence would leave gaps after a rollback or a crash,
 * whereas SQLite's numbering has no gaps.
 */
const COUNTERS = `
CREATE TABLE drover_counter (name text PRIMARY KEY, value bigint NOT NULL);
INSERT INTO drover_counter VALUES ('event', 0), ('cluster_identity', 0);
CREATE FUNCTION drover_next_seq() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  IF NEW.seq IS NULL THEN
    UPDATE drover_counter SET value = value + 1 WHERE name = TG_TABLE_NAME RETURNING value INTO NEW.seq;
  END IF;
  RETURN NEW;
END $$;
CREATE FUNCTION drover_raise_counter() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  UPDATE drover_counter SET value = (SELECT max(seq) FROM inserted)
  WHERE name = TG_TABLE_NAME AND value < (SELECT max(seq) FROM inserted);
  RETURN NULL;
END $$;`

/**
 * Creates the triggers that number a table's rows. The second trigger raises the counter past copied rows,
 * which already have numbers.
 */
const numbered = (name: string): string => `
CREATE TRIGGER next_seq BEFORE INSERT ON ${name} FOR EACH ROW EXECUTE FUNCTION drover_next_seq();
CREATE TRIGGER raise_counter AFTER INSERT ON ${name} REFERENCING NEW TABLE AS inserted
FOR EACH STATEMENT EXECUTE FUNCTION drover_raise_counter();`

const OWNER_FUNCTIONS = `
CREATE FUNCTION drover_existing_cluster() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  NEW.cluster_uid := (SELECT uid FROM cluster WHERE name = NEW.cluster);
  RETURN NEW;
END $$;
CREATE FUNCTION drover_latest_cluster() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  NEW.cluster_uid := (SELECT uid FROM cluster_identity WHERE name = NEW.cluster ORDER BY seq DESC LIMIT 1);
  RETURN NEW;
END $$;`

/** Fills in each new row's `cluster_uid`, so that writers only need to know the cluster's name. */
const ownedBy = (owner: 'existing' | 'latest', name: string): string => `
CREATE TRIGGER ${name}_owner BEFORE INSERT ON ${name} FOR EACH ROW
WHEN (NEW.cluster IS NOT NULL AND NEW.cluster_uid IS NULL) EXECUTE FUNCTION drover_${owner}_cluster();`

const FIRST_ROWS = `
CREATE TABLE drover_schema (version bigint PRIMARY KEY);
INSERT INTO drover_schema VALUES (0);
CREATE TABLE drover_lock (epoch bigint PRIMARY KEY);
INSERT INTO drover_lock VALUES (0);
INSERT INTO setting (key, value) VALUES ('first-schema', '0'), ('api-level', '${String(API_LEVEL)}');`

/** Creates the tables that SQLite has after its first nine migrations, and those that only PostgreSQL needs. */
export const FIRST_MIGRATION = [
  ...TABLES,
  INDEXES,
  COUNTERS,
  ...['event', 'cluster_identity'].map(numbered),
  OWNER_FUNCTIONS,
  ...['forecast', 'join_token'].map((name) => ownedBy('existing', name)),
  ...['api_token', 'run', 'orders', 'request'].map((name) => ownedBy('latest', name)),
  SHARED_TABLES_SQL,
  FIRST_ROWS,
].join('\n')
