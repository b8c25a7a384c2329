import { API_LEVEL } from '@drover/protocol'

/**
 * Adds the default API level, each host's Drover agent capability, each API token's level and predecessor,
 * and the role of each join token's creator. The default level depends on the schema that migrations started
 * from (`first-schema`): the newest for a new installation, 1 before schema 6, otherwise 2. Until a host
 * reconnects, its capability is taken as 2 if its inventory has traits, which came with that capability. A
 * join token's creator counts as admin if an admin API token has that owner.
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
