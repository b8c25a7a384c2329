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
 * Every route must be in the table, which has its right (else the boot fails), and every request is judged by
 * it, and by what its caller may still ask for, before its body is used.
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
    // A session that has ended is no guess: it mustn't lock the drover command out at the same address.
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

/** Judges a person's request by the role and the cluster of the token; what takes long ends with the token. */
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

/** The host whose order the ticket is of; it may do what its ticket is for, and nothing else. */
const bearerOf = (context: Context, header: string | undefined): Principal => ({
  ...NOBODY,
  name: `host ${readTicket(context, header).order.host}`,
})

/** Tells whose token it is; an address that failed too often is refused before its token is looked at. */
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
