import type { FastifyRequest } from 'fastify'
import { DroverError, type Route } from '@drover/protocol'

const MAX_ECHOED_CHARS = 64

/**
 * Returns a hook that rejects unknown or repeated query parameters and lists the valid ones, so that a typo
 * causes an error instead of a misleading response.
 */
export const createQueryParamValidator = ({ query }: Route): ((request: FastifyRequest) => Promise<void>) => {
  const known = Object.keys(query?.shape ?? {})
  const hint = known.length === 0 ? 'this route has none' : `this route has ${known.join(', ')}`
  return async (request) => {
    for (const [key, value] of Object.entries(request.query as Readonly<Record<string, unknown>>)) {
      const shown = key.slice(0, MAX_ECHOED_CHARS)
      if (!known.includes(key))
        throw new DroverError('request.invalid', `there is no query parameter "${shown}": ${hint}`)
      if (Array.isArray(value))
        throw new DroverError('request.invalid', `the query parameter "${shown}" is given more than once`)
    }
  }
}

/**
 * Truncates a list to `?limit=`. It runs after filtering by the caller's cluster, so hidden items don't
 * count.
 */
export const applyListLimit = ({ query }: FastifyRequest, response: unknown): unknown => {
  const { limit } = query as { readonly limit?: string }
  return limit !== undefined && Array.isArray(response) ? response.slice(0, Number(limit)) : response
}
