import { API_LEVEL } from '@drover/protocol'

/**
 * Adds these values and fills them in for existing data:
 *
 * - The default API level. It is the newest for a new installation, 1 if migrations started before schema 6
 *   (`first-schema`), and otherwise 2.
 * - Each Drover agent's capability level. Until its host reconnects, it is taken as 2 if the inventory has
 *   `traits`, which level 2 introduced.
 * - Each API token's level, and the token that it was rotated from.
 * - The role of each join token's creator. It is admin if the creator owns an admin API token.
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
