import type { LoginResponse } from '../resources/access.ts'

/**
 * Builds the shell command that logs in with a new token. It pipes from `echo`, a shell builtin, so the token
 * doesn't appear in any process's arguments.
 */
export const loginLine = ({ access: _access, ...login }: LoginResponse): string =>
  `echo '${JSON.stringify(login).replaceAll("'", String.raw`\u0027`)}' | drover login`
