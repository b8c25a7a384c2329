import { isDeepStrictEqual } from 'node:util'
import { DroverError, type HostId, type Lost, say } from '@drover/protocol'
import type { Context } from '../context.ts'
import { finding } from '../core/planner/findings/finding.ts'
import { withOtherHost } from '../core/spec/with-other-host.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { HostRow } from '../store/hosts.ts'
import { clusterOf } from '../world/world.ts'
import { awaitOrders } from './await-orders.ts'
import { lookAgain } from './look-again.ts'
import { type ForecastAsked, makeForecast, type StoredForecast } from './make-forecast.ts'
import { measureRoundTrips } from './measure-round-trips.ts'
import { refuseActive } from './requests.ts'

/**
 * Options for replacing a lost host. `other` names the replacement, for specs that list their hosts by name.
 */
export type ReplacementAsked = Omit<ForecastAsked, 'spec'> & {
  readonly other?: string | undefined
  /** Set for an automatic repair, whose plan no operator reviews. */
  readonly unasked?: true
}

/**
 * Plans the replacement of a permanently lost host: its cluster removes it, and the next host that the spec
 * selects takes its place. The host counts as lost once the plan is approved. The caller must check that it
 * is really unreachable.
 */
export const replaceHost = async (
  context: Context,
  host: HostRow,
  { other, unasked, ...about }: ReplacementAsked,
): Promise<StoredForecast> => {
  const cluster = clusterOf(context.world, host.id)
  if (cluster === null)
    throw new DroverError(
      'resource.conflict',
      `${host.name} isn't in a cluster; if it's gone, run drover remove host ${host.name}`,
    )
  refuseActive(context, cluster)
  const spec = withOtherHost(cluster.spec, host.name, other)
  await Promise.all([
    lookAgain(context, spec, about.among),
    measureRoundTrips(context, spec, about.among),
    awaitOrders(context, cluster.name),
  ])
  const isOther = !isDeepStrictEqual(spec, cluster.spec)
  const notes = isOther ? [finding('note', say('finding.spec-names', { host: host.name }), [host.id])] : []
  return makeForecast(
    context,
    { ...about, spec, notes, base: cluster },
    withLost(cluster, host.id, {
      role: cluster.settled.roles[host.id] ?? 'agent',
      at: context.now(),
      ...(unasked === undefined ? {} : { unasked }),
    }),
  )
}

const withLost = ({ settled }: ClusterRow, id: HostId, lost: Lost): ClusterRow['settled'] => ({
  ...settled,
  lost: { ...settled.lost, [id]: lost },
})
