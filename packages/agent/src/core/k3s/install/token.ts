/** The two k3s users, each of which has its own token. */
export type TokenUser = 'server' | 'node'

const SECURE_TOKEN_PREFIX = /^K10([0-9a-f]{64})::(?:server|node):/

/** Returns the CA hash in a secure-format k3s token, or null for a short token. */
export const tokenCaHash = (token: string): string | null => SECURE_TOKEN_PREFIX.exec(token)?.[1] ?? null

/** Strips the CA hash and user from a k3s token, leaving only the secret. */
export const toShortToken = (token: string): string => token.replace(SECURE_TOKEN_PREFIX, '')

/**
 * Returns the token in k3s's secure format, which k3s only sends to a server with a matching CA. Returns the
 * short format if the CA is unknown. Servers accept both.
 */
export const toSecureToken = (token: string, user: TokenUser, ca: string | null = null): string =>
  ca === null ? toShortToken(token) : `K10${ca}::${user}:${toShortToken(token)}`

const quoteCsvField = (field: string): string =>
  /[",\s]/.test(field) ? `"${field.replaceAll('"', '""')}"` : field

/** Replaces the `server` user's token in k3s's passwd file, whose lines are `password,name,name,role`. */
export const withServerToken = (list: string, token: string): string =>
  list.replace(/^.*(?=,server,server,)/m, () => quoteCsvField(token))
