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

/** Who says that a host is gone for good, and which host takes its place, by name, where the spec has names. */
export type ReplacementAsked = Omit<ForecastAsked, 'spec'> & {
  readonly other?: string | undefined
  /** No person is there to read the plan. */
  readonly unasked?: true
}

/**
 * Predicts what happens when a host is gone for good: its cluster lets go of it, and the host that the spec
 * means next takes its place. That it is gone counts from the approval on; that nobody hears of it any more
 * is for the caller to know.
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
