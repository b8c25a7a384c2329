import { hash } from 'node:crypto'
import type { IncomingHttpHeaders } from 'node:http'
import { DroverError, type Route, type Time } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { type Principal, readApiToken } from '../../store/auth/api-tokens.ts'
import { readSession, type WebSessionRow } from '../../store/auth/web-sessions.ts'

type Deps = Pick<Context, 'db' | 'wallTime'>

/** The session cookie's name. The `__Host-` prefix makes browsers restrict it to this host and to HTTPS. */
export const SESSION_COOKIE = '__Host-drover'
const IDLE_TIMEOUT_MS = 30 * 60_000

/** Hashes a session cookie, key or sign-in link. Only this digest is stored. */
export const sessionSecretDigest = (secret: string): string => hash('sha256', secret)

/**
 * True for a wall display, and for a session that was opened for a fixed time. Such a session stores its end
 * time in `input_at`.
 */
export const hasNoIdleTimeout = ({ wall, input_at, ends_at }: WebSessionRow): boolean =>
  wall === 1 || input_at >= ends_at

/** Returns when a session expires without further user input, or null if it has no idle timeout. */
export const sessionIdleExpiry = (session: WebSessionRow): Time | null =>
  hasNoIdleTimeout(session) ? null : session.input_at + IDLE_TIMEOUT_MS

/** Returns a session's principal, or null if the session or its token has expired or been revoked. */
export const principalOfSession = async (
  { db, wallTime }: Deps,
  session: WebSessionRow | null,
): Promise<Principal | null> => {
  const token = session === null ? null : await readApiToken(db, session.token_id)
  if (session === null || token === null || token.revoked_at !== null) return null
  if (Math.min(token.expires_at, session.ends_at, sessionIdleExpiry(session) ?? Infinity) <= wallTime())
    return null
  return {
    name: token.owner,
    role: session.wall === 1 ? 'viewer' : token.role,
    cluster: token.cluster,
    token,
    session,
  }
}

/** Returns false once the principal's web session has ended. Always true for bearer tokens. */
export const isStillSignedIn = async (context: Deps, { session }: Principal): Promise<boolean> =>
  session === undefined ||
  (await principalOfSession(context, await readSession(context.db, session.cookie))) !== null

/** Anyone may walk up to a wall display, so it gets none of the credentials that a viewer could create. */
const isOpenToWallDisplays = ({ method, path }: Route): boolean =>
  method === 'GET' || /^\/api\/v1\/session(?:\/|$)/.test(path)

const requireAllowedRoute = ({ session }: Principal, route: Route | undefined): void => {
  if (route?.allowsWebSession !== true)
    throw new DroverError('auth.forbidden', "the web page can't do this: use the drover command")
  if (session?.wall === 1 && !isOpenToWallDisplays(route))
    throw new DroverError('auth.forbidden', 'a wall display is read-only: run drover open')
}

/** Returns true if a request claims to come from the web page. */
export const isWebPageRequest = (headers: IncomingHttpHeaders): boolean =>
  headers['x-drover-key'] !== undefined && headers.authorization === undefined

/**
 * Authenticates a request from the web page. Cookies ignore ports, so other services on the same host also
 * receive the session cookie. It is therefore valid only with the session key, which only the page's own
 * origin can read.
 */
export const authenticateSession = async (
  context: Deps,
  headers: IncomingHttpHeaders,
  route: Route | undefined,
): Promise<Principal> => {
  if (headers['sec-fetch-site'] !== 'same-origin')
    throw new DroverError('auth.forbidden', "a session only works from the coordinator's own page")
  const cookie = new RegExp(`(?:^|; *)${SESSION_COOKIE}=([\\w-]+)`).exec(headers.cookie ?? '')?.[1] ?? ''
  const session = await readSession(context.db, sessionSecretDigest(cookie))
  const principal = await principalOfSession(
    context,
    session?.key === sessionSecretDigest(String(headers['x-drover-key'])) ? session : null,
  )
  if (principal === null) throw new DroverError('auth.missing', 'your session has ended: run drover open')
  requireAllowedRoute(principal, route)
  return principal
}
