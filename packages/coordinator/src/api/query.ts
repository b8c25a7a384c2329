import type { FastifyRequest } from 'fastify'
import type * as z from 'zod'
import { DroverError, type RouteName, SHAPES } from '@drover/protocol'

const LONGEST = 64

type AnyShape = { readonly query?: z.ZodObject; readonly params?: unknown; readonly answer?: unknown }

/**
 * Rejects unknown or repeated query parameters and lists the valid ones, so that a typo causes an error
 * instead of a misleading response.
 */
export const queryCheck = (name: RouteName): ((request: FastifyRequest) => Promise<void>) => {
  const { query }: AnyShape = SHAPES[name]
  const known = Object.keys(query?.shape ?? {})
  const has = known.length === 0 ? 'this route has none' : `this route has ${known.join(', ')}`
  return async (request) => {
    for (const [key, value] of Object.entries(request.query as Readonly<Record<string, unknown>>)) {
      const shown = key.slice(0, LONGEST)
      if (!known.includes(key))
        throw new DroverError('request.invalid', `there is no query parameter "${shown}": ${has}`)
      if (Array.isArray(value))
        throw new DroverError('request.invalid', `the query parameter "${shown}" is there more than once`)
    }
  }
}

/**
 * Truncates a list to `?limit=`. It runs after filtering by the caller's cluster, so hidden items don't
 * count.
 */
export const withinLimit = ({ query }: FastifyRequest, answer: unknown): unknown => {
  const { limit } = query as { readonly limit?: string }
  return limit !== undefined && Array.isArray(answer) ? answer.slice(0, Number(limit)) : answer
}
