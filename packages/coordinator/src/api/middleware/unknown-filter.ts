import type { FastifyRequest } from 'fastify'
import { DroverError } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'

/** The overview and the log have their items in a field. Other lists are arrays. */
type List =
  | readonly unknown[]
  | { readonly clusters?: readonly unknown[]; readonly entries?: readonly unknown[] }

const isEmpty = (list: List): boolean =>
  ('length' in list ? list : (list.clusters ?? list.entries))?.length === 0

/**
 * Throws if `?cluster=` names no cluster, because an empty list would hide the typo. What a deleted cluster
 * has left, such as backups and runs, is still listed. A cluster-scoped token knows no other cluster.
 */
export const rejectUnknownClusterFilter = (
  { state }: Pick<Context, 'state'>,
  { query, principal }: FastifyRequest,
  response: unknown,
): void => {
  const { cluster, before } = query as { readonly cluster?: string; readonly before?: string }
  if (cluster === undefined) return
  const isHidden = (principal.cluster ?? cluster) !== cluster
  const isKnown = state.clusters.has(cluster) || before !== undefined || !isEmpty(response as List)
  if (isHidden || !isKnown) throw new DroverError('resource.unknown', `there is no cluster called ${cluster}`)
}
