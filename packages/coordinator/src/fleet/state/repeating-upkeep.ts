import { nodeIpFromConfig } from '@drover/protocol'
import { repeatsByItself } from '../../core/run/repeat-upkeep.ts'
import type { RunRow } from '../../store/runs.ts'
import type { FleetState } from './fleet-state.ts'
import { stepParamsOf } from './orders.ts'
import { memberHostsOf, openRunOf } from './queries.ts'
import { nodeNameOfHost } from './host-name.ts'
import { nodeIn, observedClusterOf } from './observed-cluster.ts'

/**
 * Returns the run in front if it is stopped upkeep that continues by itself. A restored database doesn't know
 * whether a person has cancelled its run since.
 */
export const repeatingUpkeepOf = (state: FleetState, cluster: string): RunRow | null => {
  const run = openRunOf(state, cluster)
  if (run === null || run.startedAt < (state.recovery.restore?.since ?? 0)) return null
  if (run.state.kind !== 'asking') return null
  const { upkeep } = state.clusters.get(cluster)?.resolved ?? {}
  const hasUpkeepLeft =
    (run.kind === 'spec' || run.kind === 'upkeep') &&
    (upkeep !== undefined || isMoveUnfinished(state, cluster))
  return repeatsByItself(run, (actionKey) => stepParamsOf({ actionKey }), hasUpkeepLeft) ? run : null
}

/** An approval stores a host's new address at once. Its settings get it later, and its Node last. */
export const isMoveUnfinished = (state: FleetState, name: string): boolean => {
  const cluster = state.clusters.get(name)
  if (cluster === undefined || cluster.resolved.standalone === true) return false
  const { resolved } = cluster
  const { nodes } = observedClusterOf(state, cluster)
  return memberHostsOf(state, resolved.roles).some((host) =>
    [
      nodeIpFromConfig(host.facts?.value.facts.config?.text ?? ''),
      nodeIn(nodes, nodeNameOfHost(resolved, host))?.ip,
    ].some((ip) => Boolean(ip) && ip !== resolved.node[host.id]?.ip),
  )
}
