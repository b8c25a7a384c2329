import type { FastifyRequest } from 'fastify'
import { DroverError } from '@drover/protocol'
import type { Context } from '../context.ts'
import { isForScreen } from './page.ts'
import { isFromPage } from './signed-in.ts'
import type { Api } from './types.ts'

/**
 * Requests must name this coordinator in their Host header, so that a rebound DNS name of somebody else leads
 * nowhere, and must not come from a page of another site: only a link to the web page may. Tokens travel in
 * Authorization alone, and a cookie beside one is a mistake.
 */
export const useHostHeader = (app: Api, context: Context): void => {
  const allowed = new Set([
    'localhost',
    '127.0.0.1',
    '[::1]',
    ...context.settings.advertise.map((url) => new URL(url).hostname),
  ])
  const origins = new Set(context.settings.advertise.map((url) => new URL(url).origin))
  app.addHook('onRequest', async (request) => {
    const { host = '' } = request.headers
    if (!allowed.has(host.replace(/:\d{1,5}$/, '').toLowerCase()))
      throw new DroverError('request.host', "this coordinator doesn't advertise that name")
    if (request.raw.url?.startsWith('/') !== true)
      throw new DroverError('request.invalid', 'the request target must be a path')
    if (!isForScreen(request)) refuseForeign(request, origins)
  })
}

/** Through a tunnel the page has another origin than any that is advertised: the one in its Host header. */
const refuseForeign = ({ headers, routeOptions }: FastifyRequest, origins: ReadonlySet<string>): void => {
  const { host = '', origin = `https://${host}`, cookie, 'sec-fetch-site': site } = headers
  const takesCookie = routeOptions.config.route?.right === 'public' || isFromPage(headers)
  if (cookie !== undefined && !takesCookie)
    throw new DroverError('request.invalid', 'this API only accepts cookies from its own web page')
  if ((origin !== `https://${host}` && !origins.has(origin)) || site === 'cross-site')
    throw new DroverError('auth.forbidden', 'the request comes from a page on another site')
}
