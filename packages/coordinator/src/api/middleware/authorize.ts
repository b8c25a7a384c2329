import type { ServerResponse } from 'node:http'
import type { FastifyReply, FastifyRequest } from 'fastify'
import {
  cidrContains,
  DroverError,
  hasPermission,
  parseCidr,
  type Permission,
  type Route,
} from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { verifyOrderTicket } from '../../hosts/orders/secrets/transfer-ticket.ts'
import { rateLimitKeyOfIp } from '../../fleet/hub/address-key.ts'
import type { ApiTokenRow, Principal } from '../../store/auth/api-tokens.ts'
import { authenticateBearer } from './authenticate.ts'
import { API_LIMITS, type ApiLimits, RateLimitError } from './limits.ts'
import { useRateLimits } from './rate-limits.ts'
import { authenticateSession, isWebPageRequest } from './web-session.ts'
import type { Api } from '../types.ts'
import { enforceClusterScope } from './cluster-scope.ts'
import { unmapIpv4 } from '../../system/unmap-ipv4.ts'

/** The longest delay that setTimeout supports. */
const MAX_TIMER_MS = 2 ** 31 - 1

/** Keeps a response open only while the token is valid. */
type TokenLifetimeGuard = (token: ApiTokenRow, raw: ServerResponse) => void

/**
 * Returns a function that ties a long-lived response or upload to its token. The connection is closed when
 * the token is revoked or expires.
 */
const createTokenLifetimeGuard = ({
  listen,
  wallTime,
}: Pick<Context, 'listen' | 'wallTime'>): TokenLifetimeGuard => {
  const open = new Map<string, Set<ServerResponse>>()
  listen(({ said: message }) => {
    if (message.code !== 'token.ended') return
    for (const raw of open.get(String(message.args['id'])) ?? []) raw.destroy()
  })
  return ({ id, expires_at }, raw) => {
    if (raw.destroyed) return
    const all = open.getOrInsert(id, new Set()).add(raw)
    let timer: NodeJS.Timeout | undefined
    const arm = (): void => {
      const remainingMs = expires_at - wallTime()
      if (remainingMs <= 0) return void raw.destroy()
      timer = setTimeout(arm, Math.min(remainingMs, MAX_TIMER_MS)).unref()
    }
    raw.once('close', () => {
      clearTimeout(timer)
      all.delete(raw)
      if (all.size === 0) open.delete(id)
    })
    arm()
  }
}

const WINDOW_MS = 60_000
const MAX_TRACKED_ADDRESSES = 10_000

/**
 * Counts failed authentications per address. After too many in a minute, the address is blocked for a while,
 * even with a valid token.
 */
type AuthFailureLimit = {
  readonly recordFailure: (address: string) => void
  /** Returns how long the address remains blocked, or 0 if it isn't blocked. */
  readonly blockedForMs: (address: string) => number
}

type Failures = { readonly count: number; readonly until: number }

/** Creates the limit. Counts are kept in memory, for the most recently failing addresses only. `now` is in ms. */
const createAuthFailureLimit = (
  now: () => number,
  { perMinute, refusedMs }: ApiLimits['failedTokens'],
): AuthFailureLimit => {
  const failures = new Map<string, Failures>()
  const current = (address: string): Failures => {
    const found = failures.get(address)
    return found === undefined || now() > found.until ? { count: 0, until: now() + WINDOW_MS } : found
  }
  return {
    recordFailure: (address) => {
      const { count, until } = current(address)
      failures.delete(address)
      const [oldest] = failures.keys()
      if (failures.size >= MAX_TRACKED_ADDRESSES && oldest !== undefined) failures.delete(oldest)
      failures.set(address, { count: count + 1, until: count + 1 === perMinute ? now() + refusedMs : until })
    },
    blockedForMs: (address) => {
      const { count, until } = current(address)
      return count < perMinute ? 0 : until - now()
    },
  }
}

const ANONYMOUS: Principal = { name: 'nobody', role: 'viewer', cluster: null, token: null }

/**
 * Authenticates, rate-limits and authorises every request before its body is used. Startup fails if a route
 * is missing from the route table, which defines the permission that it requires.
 */
export const useAuthorization = (app: Api, context: Context, limits: ApiLimits = API_LIMITS): void => {
  app.decorateRequest('principal')
  app.decorateRequest('replay', null)
  app.addHook('onRoute', (route) => {
    if (route.config?.route === undefined)
      throw new Error(`${String(route.method)} ${route.url} is not in the route table`)
  })
  const authenticate = createAuthenticator(context, limits)
  const charge = useRateLimits(app, context, limits)
  const authorize = createAuthorizer(context)
  const resolvePrincipal = (
    { headers, ip, routeOptions }: FastifyRequest,
    right: Permission,
  ): Promise<Principal> => {
    if (right === 'ticket')
      return authenticate(rateLimitKeyOfIp(ip), async () =>
        principalFromTicket(context, headers.authorization),
      )
    // Web page requests bypass the limit on failed logins. Otherwise an expired browser session would get its
    // IP address blocked, and the CLI on the same machine with it.
    if (isWebPageRequest(headers)) return authenticateSession(context, headers, routeOptions.config.route)
    return authenticate(rateLimitKeyOfIp(ip), () =>
      authenticateBearer(context.db, headers.authorization, context.wallTime()),
    )
  }
  app.addHook('onRequest', async (request, reply) => {
    const right = request.routeOptions.config.route?.right ?? 'admin'
    const address = rateLimitKeyOfIp(request.ip)
    request.principal = ANONYMOUS
    if (right === 'public' || request.is404 || isTrustedMetricsRequest(context, request))
      return charge(request, reply, `from ${address}`)
    request.principal = await resolvePrincipal(request, right)
    charge(request, reply, `as ${request.principal.name}`)
    if (right !== 'ticket') await authorize(request, reply, right)
  })
}

const requirePermission = ({ name, role, cluster, token }: Principal, right: Permission): void => {
  if (right === 'ssh' ? token?.ssh === 1 : hasPermission(role, right)) return
  const scope = cluster === null ? '' : ` --cluster ${cluster}`
  throw new DroverError(
    'auth.forbidden',
    right === 'ssh'
      ? `this needs a token with the ssh right, which no role includes. An admin can create one: drover token create --name ${name} --role ${role}${scope} --ssh`
      : `this needs the ${right} permission, and your token has the role ${role}`,
  )
}

/**
 * Authorises a user's request by the token's role and cluster scope. Long-lived responses are closed when the
 * token is revoked or expires.
 */
const createAuthorizer = (
  context: Context,
): ((request: FastifyRequest, reply: FastifyReply, right: Permission) => Promise<void>) => {
  const bindToToken = createTokenLifetimeGuard(context)
  return async (request, reply, right) => {
    const { token } = request.principal
    requirePermission(request.principal, right)
    await enforceClusterScope(context, request)
    const { gives, takes }: Partial<Route> = request.routeOptions.config.route ?? {}
    if (token !== null && (gives ?? takes) !== undefined) bindToToken(token, reply.raw)
  }
}

/**
 * Authenticates a host by its backup transfer ticket, a credential for one upload or download. The host may
 * do only what the ticket allows.
 */
const principalFromTicket = (context: Context, header: string | undefined): Principal => ({
  ...ANONYMOUS,
  name: `host ${verifyOrderTicket(context, header).host}`,
})

/**
 * Wraps authentication with the failure limit. An address with too many failures is rejected before its token
 * is checked.
 */
const createAuthenticator = (
  { now }: Context,
  limits: ApiLimits,
): ((address: string, verify: () => Promise<Principal>) => Promise<Principal>) => {
  const failures = createAuthFailureLimit(now, limits.failedTokens)
  return async (address, verify) => {
    const wait = failures.blockedForMs(address)
    if (wait > 0)
      throw new RateLimitError('too many failed authentications from this address: use a valid token', wait)
    try {
      return await verify()
    } catch (error) {
      if (error instanceof DroverError) failures.recordFailure(address)
      throw error
    }
  }
}

/** Returns true for a metrics request from a network that is configured to need no token. */
const isTrustedMetricsRequest = ({ settings }: Context, { routeOptions, ip }: FastifyRequest): boolean =>
  routeOptions.config.name === 'metrics.read' &&
  (settings.metricsFrom ?? [])
    .map(parseCidr)
    .some((cidr) => cidr !== null && cidrContains(cidr, unmapIpv4(ip)))
