/** Adds the admission of hosts for templates, and the ssh right of API tokens, on both databases. */
export const templatesSql = (types: { readonly text: string; readonly integer: string }): string => `
ALTER TABLE api_token ADD COLUMN ssh ${types.integer} NOT NULL DEFAULT 0;
ALTER TABLE host ADD COLUMN admitted_by ${types.text};
`
