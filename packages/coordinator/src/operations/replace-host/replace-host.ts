import { isDeepStrictEqual } from 'node:util'
import { DroverError, type HostId, type LostHost, createMessage } from '@drover/protocol'
import type { Context } from '../../context/context.ts'
import { finding } from '../../core/planner/preflight/finding.ts'
import { replaceHostInSpec } from '../../core/spec/replace-host-in-spec.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { clusterOfHost } from '../../state/fleet-state.ts'
import { waitForLeftoverOrders } from '../../orders/wait-for-orders.ts'
import { refreshHostsForSpec } from '../plans/refresh-inventory.ts'
import { type PlanRequest, createPlan, type StoredPlan } from '../plans/create-plan.ts'
import { measureRoundTrips } from '../plans/measure-round-trips.ts'
import { assertNoActiveRun } from '../requests/requests.ts'

type Deps = Pick<
  Context,
  | 'db'
  | 'state'
  | 'removals'
  | 'keys'
  | 'backups'
  | 'releases'
  | 'specThread'
  | 'log'
  | 'location'
  | 'hostWaitTimeoutMs'
  | 'now'
  | 'hub'
  | 'withLock'
  | 'wake'
  | 'publishEvent'
>

/** Options for replacing a lost host. `other` names the replacement, for specs that list their hosts by name. */
export type ReplaceHostOptions = Omit<PlanRequest, 'spec'> & {
  readonly other?: string | undefined
  /** Set for an automatic repair, whose plan no operator reviews. */
  readonly unasked?: true
}

/**
 * Plans the replacement of a permanently lost host: its cluster removes it, and the next host that the spec
 * selects takes its place. The host counts as lost once the plan is approved. The caller must check that it
 * is really unreachable.
 */
export const planHostReplacement = async (
  context: Deps,
  host: HostRow,
  { other, unasked, ...options }: ReplaceHostOptions,
): Promise<StoredPlan> => {
  const cluster = clusterOfHost(context.state, host.id)
  if (cluster === null)
    throw new DroverError(
      'resource.conflict',
      `${host.name} isn't in a cluster; if it's gone, run drover remove host ${host.name}`,
    )
  assertNoActiveRun(context, cluster)
  const spec = replaceHostInSpec(cluster.spec, host.name, other)
  await Promise.all([
    refreshHostsForSpec(context, spec, options.among),
    measureRoundTrips(context, spec, options.among),
    waitForLeftoverOrders(context, cluster.name),
  ])
  const isSpecChanged = !isDeepStrictEqual(spec, cluster.spec)
  const notes = isSpecChanged
    ? [finding('note', createMessage('finding.spec-names', { host: host.name }), [host.id])]
    : []
  return createPlan(
    context,
    { ...options, spec, notes, base: cluster },
    withLost(cluster, host.id, {
      role: cluster.settled.roles[host.id] ?? 'agent',
      at: context.now(),
      ...(unasked === undefined ? {} : { unasked }),
    }),
  )
}

const withLost = ({ settled: resolved }: ClusterRow, id: HostId, lost: LostHost): ClusterRow['settled'] => ({
  ...resolved,
  lost: { ...resolved.lost, [id]: lost },
})
