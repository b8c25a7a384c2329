/** The API level of this build. Clients ignore unknown fields, states and codes, so additions don't raise it. */
export const API_LEVEL = 3

/** The header in which a client names the level that it was written for, and a response the level that it has. */
export const API_LEVEL_HEADER = 'drover-api-level'
