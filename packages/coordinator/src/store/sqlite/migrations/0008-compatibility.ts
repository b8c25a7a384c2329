import { API_LEVEL } from '@drover/protocol'

/**
 * The default API level, the capability of each host's agent, and for tokens their API level, the token that
 * they replace and the role of their creator.
 *
 * The default level follows from the setting `first-schema`, which `migrate` stores with the first migration
 * that it runs: 0 is a new installation, and commit 3312bca9 had schema 6. A capability is replaced by the
 * reported one when the host connects; until then it is 2 where the inventory has traits, which came with
 * that capability. A join token's creator had at most the highest role among the API tokens of that name.
 */
export const COMPATIBILITY = `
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
