import type { FastifyRequest } from 'fastify'
import { HostLabelsBodySchema } from '@drover/protocol'

/**
 * Returns the labels that a request sets and removes, for its audit entry, because its path has only the
 * host.
 */
export const labelDetailsOf = ({ routeOptions, body }: FastifyRequest): string => {
  const change =
    routeOptions.config.name === 'host-label.update' ? HostLabelsBodySchema.safeParse(body).data : undefined
  if (change === undefined) return ''
  const set = Object.entries(change.set).map(([key, value]) => `${key}=${value}`)
  return ` (${[...set, ...change.remove.map((key) => `${key}-`)].join(' ')})`
}
