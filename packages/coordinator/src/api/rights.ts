import type { FastifyReply, FastifyRequest } from 'fastify'
import { DroverError, hasRight, type Right, type Route } from '@drover/protocol'
import type { Context } from '../context.ts'
import { readTicket } from '../copies/ticket.ts'
import { addressKey } from '../hub/address-key.ts'
import type { Principal } from '../store/api-tokens.ts'
import { principalOf } from './authorize.ts'
import { endWithToken } from './end-with-token.ts'
import { createFailureLimit } from './failure-limit.ts'
import { API_LIMITS, type ApiLimits } from './limits.ts'
import { isScraper } from './metrics.ts'
import { RateError } from './rate-error.ts'
import { useRates } from './rates.ts'
import { isFromPage, signedIn } from './signed-in.ts'
import type { Api } from './types.ts'
import { refuseOutside } from './within.ts'

const NOBODY: Principal = { name: 'nobody', role: 'viewer', cluster: null, token: null }

/**
 * Authenticates, rate-limits and authorises every request before its body is used. Startup fails if a route
 * is missing from the route table, which defines its required right.
 */
export const useRights = (app: Api, context: Context, limits: ApiLimits = API_LIMITS): void => {
  app.decorateRequest('principal')
  app.decorateRequest('replay', null)
  app.addHook('onRoute', (route) => {
    if (route.config?.route === undefined)
      throw new Error(`${String(route.method)} ${route.url} is not in the table of routes`)
  })
  const identify = identifier(context, limits)
  const spend = useRates(app, context, limits)
  const admit = admitter(context)
  const whoAsks = ({ headers, ip, routeOptions }: FastifyRequest, right: Right): Promise<Principal> => {
    if (right === 'ticket')
      return identify(addressKey(ip), async () => bearerOf(context, headers.authorization))
    // An expired web session isn't a guessed token, so it must not get the CLI at the same address blocked.
    if (isFromPage(headers)) return signedIn(context, headers, routeOptions.config.name ?? '')
    return identify(addressKey(ip), () => principalOf(context.db, headers.authorization, context.wallTime()))
  }
  app.addHook('onRequest', async (request, reply) => {
    const right = request.routeOptions.config.route?.right ?? 'admin'
    const address = addressKey(request.ip)
    request.principal = NOBODY
    if (right === 'public' || request.is404 || isScraper(context, request))
      return spend(request, reply, `from ${address}`)
    request.principal = await whoAsks(request, right)
    spend(request, reply, `as ${request.principal.name}`)
    if (right !== 'ticket') await admit(request, reply, right)
  })
}

/**
 * Authorises a user's request by the token's role and cluster scope. Long-lived responses are closed when the
 * token is revoked or expires.
 */
const admitter = (
  context: Context,
): ((request: FastifyRequest, reply: FastifyReply, right: Right) => Promise<void>) => {
  const hold = endWithToken(context)
  return async (request, reply, right) => {
    const { role, token } = request.principal
    if (!hasRight(role, right))
      throw new DroverError(
        'auth.forbidden',
        `this needs the right to ${right}, and your token has the role ${role}`,
      )
    await refuseOutside(context, request)
    const { gives, takes }: Partial<Route> = request.routeOptions.config.route ?? {}
    if (token !== null && (gives ?? takes) !== undefined) hold(token, reply.raw)
  }
}

/**
 * Returns the principal for the host that a ticket's order belongs to. It may do only what the ticket allows.
 */
const bearerOf = (context: Context, header: string | undefined): Principal => ({
  ...NOBODY,
  name: `host ${readTicket(context, header).order.host}`,
})

/**
 * Wraps authentication with the failure limit. An address with too many failures is rejected before its token
 * is checked.
 */
const identifier = (
  { now }: Context,
  limits: ApiLimits,
): ((address: string, prove: () => Promise<Principal>) => Promise<Principal>) => {
  const failures = createFailureLimit(now, limits.failedTokens)
  return async (address, prove) => {
    const wait = failures.refusedFor(address)
    if (wait > 0) throw new RateError('too many failed tokens from this address: use a valid one', wait)
    try {
      return await prove()
    } catch (error) {
      if (error instanceof DroverError) failures.note(address)
      throw error
    }
  }
}
