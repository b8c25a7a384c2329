/**
 * The API level of this build. A client sends the level that it was written for and gets responses that it
 * can parse.
 *
 * - 1: 0.1.0, commit 0d90f54. These clients reject unknown fields, states and codes.
 * - 2: 0.1.0, commit 3312bca9. These clients reject them too.
 * - 3: 0.2.0 and later. Clients ignore unknown values, so additions don't raise the level.
 */
export const API_LEVEL = 3

/** The request header that selects an API level. The response repeats the header with the level that was used. */
export const API_LEVEL_HEADER = 'drover-api-level'
