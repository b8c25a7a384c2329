import { type Finding, isK3sRunning, K3S_LAYOUT, k3sUnitOf, uninstallScriptOf } from '@drover/protocol'
import { formatLabels } from '@drover/protocol/summary'
import { notice, warning } from './levels.ts'
import { hasSupersededK3s } from '../../core/planner/restore/replaced-hosts.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { ownFactsIn } from '../../fleet/state/own-facts.ts'
import { isHostOnline, memberHostsOf } from '../../fleet/state/queries.ts'
import { hasJoinedAs } from '../../fleet/state/reinstalled-hosts.ts'
import { formerMembersOf, replacedInOf, scriptOn } from '../../fleet/state/replaced-hosts.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'

const checkHost = (state: FleetState, cluster: ClusterRow, host: HostRow): readonly Finding[] => {
  const { id, name } = host
  const factsOf = ownFactsIn(state)
  const k3s = factsOf(id)?.k3s
  if (!k3s) return []
  const isSuperseded = hasSupersededK3s(cluster, id, factsOf)
  if (isK3sRunning(k3s)) {
    const args = {
      host: name,
      cluster: cluster.name,
      unit: k3sUnitOf(k3s.role),
      killall: scriptOn(host, K3S_LAYOUT.killall),
    }
    return isSuperseded ? [warning('finding.replaced-host-runs', args, [id])] : []
  }
  const args = { host: name, role: k3s.role, uninstall: scriptOn(host, uninstallScriptOf(k3s.role)) }
  return isSuperseded || cluster.resolved.lost?.[id]?.onlyStops === true
    ? [notice('finding.replaced-host-stopped', args, [id])]
    : []
}

/** A restored database accepts an agent only if its Node matches. The next plan would shut any other out. */
const checkUnrecordedAgent = (state: FleetState, cluster: ClusterRow, host: HostRow): readonly Finding[] => {
  const { name, spec, resolved } = cluster
  const k3s = ownFactsIn(state)(host.id)?.k3s
  if (k3s?.role !== 'agent' || !isK3sRunning(k3s) || replacedInOf(state, host) !== undefined) return []
  if (memberHostsOf(state, resolved.roles).some((member) => hasJoinedAs(state, host, member))) return []
  const labels = formatLabels(spec.agents?.select ?? {}).replaceAll(',', ' ')
  const args = { host: host.name, cluster: name, labels }
  return [
    warning(labels === '' ? 'finding.unrecorded-agent' : 'finding.unrecorded-agent.labels', args, [host.id]),
  ]
}

/** Reports the hosts outside a cluster that have its k3s, such as those that a restore has replaced. */
export const findReplacedHosts = (state: FleetState, cluster: ClusterRow): readonly Finding[] =>
  formerMembersOf(state, cluster)
    .filter((host) => isHostOnline(state, host))
    .flatMap((host) => [...checkHost(state, cluster, host), ...checkUnrecordedAgent(state, cluster, host)])
