/**
 * The API level of this build. A client names the level that it was written for, and gets answers that it can
 * read.
 *
 * - 1: 0.1.0, commit 0d90f54. Its clients refuse unknown fields, states and codes.
 * - 2: 0.1.0, commit 3312bca9. Its clients refuse them too.
 * - 3: from 0.2.0 on. Answers are open, so additions don't raise the level.
 */
export const API_LEVEL = 3

/** The request header that names a level. The answer has the same header, with the level that was used. */
export const API_LEVEL_HEADER = 'drover-api-level'
