import { API_LEVEL } from '@drover/protocol'

/**
 * Adds the default API level, each host's agent capability, and for tokens their API level, the token that
 * they replace and their creator's role. The default level follows from the `first-schema` setting that
 * `migrateDatabase` stores: 0 is a new installation, and commit 3312bca9 had schema 6. Until a host
 * reconnects and reports its capability, that is 2 if its inventory has traits, which came with that
 * capability. A join token's creator had at most the highest role among the API tokens with that name.
 */
export const COMPATIBILITY_MIGRATION = `
INSERT INTO setting (key, value)
  SELECT 'api-level', CASE WHEN value = '0' THEN '${String(API_LEVEL)}' WHEN CAST(value AS INTEGER) < 6 THEN '1' ELSE '2' END
  FROM setting WHERE key = 'first-schema';
ALTER TABLE host ADD COLUMN capability INTEGER NOT NULL DEFAULT 1;
UPDATE host SET capability = 2 WHERE EXISTS (SELECT 1 FROM json_tree(inventory) WHERE key = 'traits');
ALTER TABLE api_token ADD COLUMN api_level INTEGER;
ALTER TABLE api_token ADD COLUMN rotated_from TEXT;
ALTER TABLE join_token ADD COLUMN creator_role TEXT NOT NULL DEFAULT 'operator';
UPDATE join_token SET creator_role = 'admin' WHERE created_by IN (SELECT owner FROM api_token WHERE role = 'admin');
`
