import { type EtcdResponse, type Finding, createMessage, desiredServerCount } from '@drover/protocol'
import { isRunActive } from '../core/run/run.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { isWaitingForUpgradeWindow } from '../state/upgrade-window.ts'
import { type FleetState, memberHostsOf } from '../state/fleet-state.ts'
import { policyFailure } from '../state/tasks.ts'

/**
 * Reports a cluster with fewer healthy etcd voters than its spec requires, unless a plan is being executed.
 * At least one etcd member must have reported which peers it reaches, because a server that the coordinator
 * can't reach may still be running.
 */
export const findMissingServers = (
  { runs, plans }: Pick<FleetState, 'runs' | 'plans'>,
  { name, spec }: ClusterRow,
  etcd: EtcdResponse | null,
): Finding[] => {
  const run = runs.get(name)
  const want = desiredServerCount(spec)
  if (etcd === null || etcd.healthy === 0 || etcd.healthy >= want) return []
  const isRunInProgress =
    run !== undefined && isRunActive(run) && !isWaitingForUpgradeWindow({ runs, plans }, name)
  if (isRunInProgress || etcd.members.every(({ apart }) => apart === null)) return []
  const message = createMessage('finding.fewer-servers', {
    cluster: name,
    have: etcd.healthy,
    want,
    tolerates: etcd.tolerates,
  })
  return [{ level: 'asks', said: message, on: [] }]
}

/** Reports each offline server that automatic repair failed to replace, so that the operator can do it. */
export const findBlockedRepairs = (state: FleetState, cluster: ClusterRow): readonly Finding[] => {
  const why = policyFailure(state, 'repair', cluster.name)
  if (why === undefined) return []
  const { roles } = cluster.settled
  return memberHostsOf(state, roles)
    .filter(({ id }) => roles[id] === 'server' && state.live.get(id)?.online !== true)
    .map(({ id, name }) => ({
      level: 'asks',
      said: createMessage('finding.repair-blocked', { host: name, why }),
      on: [id],
    }))
}
