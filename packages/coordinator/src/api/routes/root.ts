import { isPageNavigation, sendPageFile } from '../responses/web-page.ts'
import type { Handlers } from '../types.ts'

/**
 * Handlers for the entry points: an index and the OpenAPI document for programs, and the web page for
 * browsers.
 */
export const rootHandlers: Handlers<'api'> = {
  'api.start': async ({ version, assets }, request, reply) =>
    isPageNavigation(request) && assets.page.size > 0
      ? sendPageFile(assets, reply)
      : reply.type('application/json').send(`${JSON.stringify({ ...API_INDEX, version }, null, 2)}\n`),

  'api.page': async ({ assets }, { params }, reply) => sendPageFile(assets, reply, params.file),

  'api.description': async (_context, { server }, reply) =>
    reply.type('application/json').send(`${JSON.stringify(server.swagger(), null, 2)}\n`),
}

const API_INDEX = {
  name: 'Drover coordinator',
  openapi: '/openapi.json',
  health: '/api/v1/health',
  token: 'Create one with `drover token create --role viewer`, and send it as `Authorization: Bearer TOKEN`',
  example: 'GET /api/v1/hosts',
} as const
