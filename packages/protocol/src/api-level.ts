/**
 * The API level of this build. A client names the level that it was written for, and gets answers that it can
 * read.
 *
 * - 1: commit 0d90f54. Its clients refuse unknown fields, states and codes.
 * - 2: 0.1.0, commit 3312bca9. Its clients refuse them too.
 * - 3: from 0.2.0 on. Answers are open, so additions don't raise the level.
 */
export const API_LEVEL = 3
