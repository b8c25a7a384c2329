/**
 * Adds an API token's cluster restriction (null for all clusters) and its creator (null for root on the
 * coordinator).
 */
export const API_TOKEN_SCOPE_MIGRATION = `
ALTER TABLE api_token ADD COLUMN cluster TEXT;
ALTER TABLE api_token ADD COLUMN created_by TEXT;
`
