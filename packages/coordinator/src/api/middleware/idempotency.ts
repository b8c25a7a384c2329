import { hash } from 'node:crypto'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { canonicalJson, DroverError, type Json } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { readIdempotentResponse, writeIdempotentResponse } from '../../store/idempotency.ts'

const KEY_PATTERN = /^[\x21-\x7e]{8,128}$/

/**
 * Executes a POST with an Idempotency-Key only once: a repeat, even a concurrent one, gets the stored
 * response, and a different body is a conflict. Responses with status 500 or above, or from routes that
 * return secrets, aren't stored. If the client disconnects, the request still completes and a repeat waits
 * for its response.
 */
export const useIdempotency = (app: FastifyInstance, context: Pick<Context, 'db' | 'now'>): void => {
  const inFlight = new Map<string, PromiseWithResolvers<void>>()
  app.addHook('preHandler', async (request, reply) => {
    const key = request.headers['idempotency-key']
    if (key === undefined || !isReplayable(request)) return
    if (typeof key !== 'string' || !KEY_PATTERN.test(key))
      throw new DroverError('request.invalid', 'Idempotency-Key must be 8 to 128 printable characters')
    const slot = `${request.principal.name} ${key}`
    for (let other = inFlight.get(slot); other !== undefined; other = inFlight.get(slot)) await other.promise
    const mine = Promise.withResolvers<void>()
    inFlight.set(slot, mine)
    const done = (): void => {
      if (inFlight.get(slot) === mine) inFlight.delete(slot)
      mine.resolve()
    }
    request.replay = { key, digest: digestOf(request.url, request.body), done }
    const stored = await readIdempotentResponse(context.db, key, request.principal.name)
    if (stored === null) return
    if (stored.digest !== request.replay.digest)
      throw new DroverError(
        'idempotency.conflict',
        'this Idempotency-Key has already been used for another request',
      )
    return reply.status(stored.status).type('application/json').send(stored.body)
  })
  app.addHook('onSend', async (request, reply, payload) => {
    const { replay } = request
    if (replay === null) return payload
    try {
      if (typeof payload !== 'string' || reply.statusCode >= 500) return payload
      const { key, digest } = replay
      await writeIdempotentResponse(context.db, {
        key,
        digest,
        principal: request.principal.name,
        status: reply.statusCode,
        body: payload,
        at: context.now(),
      })
      return payload
    } finally {
      replay.done()
    }
  })
}

/** Returns true for an authenticated POST to a route whose response contains no secret. */
const isReplayable = ({ method, is404, routeOptions: { config } }: FastifyRequest): boolean =>
  method === 'POST' && !is404 && config.route?.right !== 'public' && config.route?.returnsSecret !== true

const digestOf = (url: string, body: unknown): string =>
  hash('sha256', `${url}\n${canonicalJson((body ?? null) as Json)}`)
