import { randomBytes, X509Certificate } from 'node:crypto'
import { DroverError, type ParsedRouteInput, type Session } from '@drover/protocol'
import { memoizeByIdentity } from '../../../system/memoize.ts'
import type { Principal } from '../../../store/auth/api-tokens.ts'
import {
  deleteSession,
  insertSession,
  recordSessionActivity,
  type WebSessionRow,
} from '../../../store/auth/web-sessions.ts'
import {
  hasNoIdleTimeout,
  SESSION_COOKIE,
  sessionSecretDigest,
  sessionIdleExpiry,
  principalOfSession,
} from '../../middleware/web-session.ts'
import type { Handlers } from '../../types.ts'
import type { FleetState } from '../../../fleet/state/fleet-state.ts'
import { trustedWebUrl, webTlsStateOf } from '../../../health/web-tls-state.ts'

const LINK_LIFETIME_MS = 5 * 60_000
const MAX_SESSION_MS = 12 * 3_600_000
const COOKIE_FLAGS = 'Path=/; Secure; HttpOnly; SameSite=Strict'

type Link = Pick<WebSessionRow, 'token_id' | 'wall' | 'ends_at'> & {
  readonly until: number
  readonly hasIdleTimeout: boolean
}

/** A coordinator's unused sign-in links, keyed by their digest. */
const linksOf = memoizeByIdentity((_state: FleetState) => new Map<string, Link>())

const newSecret = (): string => randomBytes(32).toString('base64url')

const requireSession = ({ session }: Principal): WebSessionRow => {
  if (session === undefined) throw new DroverError('resource.unknown', 'only the web page has a session')
  return session
}

const EXPIRED_LINK: Link = { until: 0, token_id: '', wall: 0, ends_at: 0, hasIdleTimeout: true }

/**
 * Returns the time limits of the session that a sign-in link opens. A link created on the web page inherits
 * the limits of the session that created it, so that a session can't prolong itself.
 */
const sessionTermsOf = (
  { wall, forMinutes }: ParsedRouteInput<'session.link'>['body'],
  parent: WebSessionRow | undefined,
  now: number,
): { readonly endsAt: number; readonly hasIdleTimeout: boolean } => {
  const usualMs = wall ? Infinity : MAX_SESSION_MS
  if (parent !== undefined) return { endsAt: parent.ends_at, hasIdleTimeout: !hasNoIdleTimeout(parent) }
  return forMinutes === undefined
    ? { endsAt: now + usualMs, hasIdleTimeout: true }
    : { endsAt: now + forMinutes * 60_000, hasIdleTimeout: false }
}

const toSessionResponse = ({ name, role, cluster }: Principal, session: WebSessionRow): Session => ({
  who: name,
  token: session.token_id,
  role,
  cluster,
  wall: session.wall === 1,
  since: session.since,
  idleAt: sessionIdleExpiry(session),
  endsAt: session.ends_at,
})

/**
 * Handlers for web sessions: create a single-use sign-in link, exchange it for a session, and read or end the
 * session.
 */
export const webSessionHandlers: Handlers<'session'> = {
  'session.link': async (context, { body, principal: { token, session } }) => {
    if (token === null) throw new DroverError('auth.missing', 'this needs an API token')
    const links = linksOf(context.state)
    const secret = `drvs1_${newSecret()}`
    const now = context.now()
    const wallNow = context.wallTime()
    for (const [digest, { until }] of links) if (until <= now) links.delete(digest)
    const { endsAt, hasIdleTimeout } = sessionTermsOf(body, session, wallNow)
    links.set(sessionSecretDigest(secret), {
      token_id: token.id,
      wall: body.wall ? 1 : 0,
      ends_at: Math.min(token.expires_at, endsAt),
      hasIdleTimeout,
      until: now + LINK_LIFETIME_MS,
    })
    const trusted = trustedWebUrl(webTlsStateOf(context.state), wallNow)
    return {
      url: `${context.settings.advertise[0] ?? ''}/sign-in#${secret}`,
      expiresAt: wallNow + LINK_LIFETIME_MS,
      fingerprint: new X509Certificate(context.keys.tlsCertificate).fingerprint256,
      ...(trusted === null ? {} : { trustedUrl: `${trusted}/sign-in#${secret}` }),
    }
  },

  'session.begin': async (context, request, reply) => {
    const links = linksOf(context.state)
    const digest = sessionSecretDigest(request.body.link)
    const now = context.wallTime()
    const { until, token_id, wall, ends_at, hasIdleTimeout } = links.get(digest) ?? EXPIRED_LINK
    links.delete(digest)
    const cookie = newSecret()
    const key = newSecret()
    const session = {
      cookie: sessionSecretDigest(cookie),
      key: sessionSecretDigest(key),
      token_id,
      wall,
      ends_at,
      since: now,
      input_at: hasIdleTimeout ? now : ends_at,
    }
    const principal = until > context.now() ? await principalOfSession(context, session) : null
    if (principal === null)
      throw new DroverError(
        'session.link',
        'this link has already been used, or is more than five minutes old',
      )
    request.principal = principal
    await insertSession(context.db, session)
    reply.header(
      'set-cookie',
      `${SESSION_COOKIE}=${cookie}; Max-Age=${String(Math.ceil((ends_at - now) / 1000))}; ${COOKIE_FLAGS}`,
    )
    return { session: toSessionResponse(principal, session), key }
  },

  'session.read': async (_context, { principal }) => toSessionResponse(principal, requireSession(principal)),

  'session.input': async ({ db, wallTime }, { principal }) => {
    const before = requireSession(principal)
    const session = { ...before, input_at: hasNoIdleTimeout(before) ? before.input_at : wallTime() }
    await recordSessionActivity(db, session.cookie, session.input_at)
    return toSessionResponse(principal, session)
  },

  'session.end': async ({ db, wallTime }, { principal }, reply) => {
    await deleteSession(db, requireSession(principal).cookie)
    reply.header('set-cookie', `${SESSION_COOKIE}=; Max-Age=0; ${COOKIE_FLAGS}`)
    return toSessionResponse(principal, { ...requireSession(principal), ends_at: wallTime() })
  },
}
