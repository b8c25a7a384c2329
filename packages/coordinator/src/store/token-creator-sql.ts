/** Records which API token created each token, on both databases. It is unknown for existing tokens. */
export const tokenCreatorSql = (text: string): string => `
ALTER TABLE api_token ADD COLUMN created_with ${text};
ALTER TABLE join_token ADD COLUMN created_with ${text};
`
