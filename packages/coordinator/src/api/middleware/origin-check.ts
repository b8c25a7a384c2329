import type { FastifyRequest } from 'fastify'
import { DroverError, type RouteName } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { unmapIpv4 } from '../../system/unmap-ipv4.ts'
import { isPageNavigation } from '../responses/web-page.ts'
import { isWebPageRequest } from './web-session.ts'
import type { Api } from '../types.ts'
import { webTlsStateOf } from '../../health/web-tls-state.ts'

/**
 * Hosts call these routes, and the routes that take a ticket, at any address where they find the
 * coordinator's key. None of these routes trusts the network that a request comes from.
 */
const ANY_ADDRESS_ROUTES: readonly (RouteName | undefined)[] = [
  'artifact.download',
  'succession.read',
  'recovery.announce',
]

const LOOPBACK_NAMES = ['localhost', '127.0.0.1', '[::1]']

/**
 * True if the Host header is the IP address at which the request arrived. Even a new address is safe, because
 * DNS rebinding needs a name.
 */
const namesLocalAddress = ({ headers: { host = '' }, socket: { localAddress } }: FastifyRequest): boolean =>
  localAddress !== undefined && host.replaceAll(/:\d{1,5}$|[[\]]/g, '') === unmapIpv4(localAddress)

const isRouteForHosts = ({ routeOptions: { config } }: FastifyRequest): boolean =>
  config.route?.right === 'ticket' || ANY_ADDRESS_ROUTES.includes(config.name)

/**
 * Rejects three kinds of request: those whose Host header doesn't name this coordinator (DNS rebinding),
 * cross-site requests other than links to the web page, and those with both a cookie and a bearer token.
 */
export const useOriginCheck = (app: Api, context: Pick<Context, 'settings' | 'state'>): void => {
  // The list grows when a standby is added.
  const advertised = (): readonly URL[] => context.settings.advertise.map((url) => new URL(url))
  const isOwnName = (host: string): boolean => {
    const name = host.replace(/:\d{1,5}$/, '').toLowerCase()
    const { served } = webTlsStateOf(context.state)
    const isAllowed = LOOPBACK_NAMES.includes(name) || advertised().some(({ hostname }) => hostname === name)
    return isAllowed || (served !== null && new URL(served.url).hostname === name)
  }
  app.addHook('onRequest', async (request) => {
    const { host = '' } = request.headers
    if (!isOwnName(host) && !namesLocalAddress(request) && !isRouteForHosts(request))
      throw new DroverError('request.host', "this coordinator doesn't advertise that name")
    if (request.raw.url?.startsWith('/') !== true)
      throw new DroverError('request.invalid', 'the request target must be a path')
    if (!isPageNavigation(request)) rejectCrossSite(request, advertised)
  })
}

/**
 * Rejects a request from another site. Besides the advertised origins it accepts the one that matches the
 * Host header, because a user may open the web page through a tunnel.
 */
const rejectCrossSite = (
  { headers, routeOptions }: FastifyRequest,
  advertised: () => readonly URL[],
): void => {
  const { host = '', origin = `https://${host}`, cookie, 'sec-fetch-site': site } = headers
  const takesCookie = routeOptions.config.route?.right === 'public' || isWebPageRequest(headers)
  if (cookie !== undefined && !takesCookie)
    throw new DroverError('request.invalid', 'this API only accepts cookies from its own web page')
  if (
    (origin !== `https://${host}` && advertised().every((url) => url.origin !== origin)) ||
    site === 'cross-site'
  )
    throw new DroverError('auth.forbidden', 'the request comes from a page on another site')
}
