import { createMessage, type Finding, type HostId, type Time } from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import { flappingDisconnectTimes, disconnectTimesOf } from '../../hosts/sessions/flapping.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { isHostOnline, memberHostsOf } from '../../fleet/state/queries.ts'
import {
  formatVolumes,
  isKeptForLocalVolumes,
  LOCAL_VOLUMES_DIR,
  volumesReportedSinceLoss,
} from '../../core/planner/cluster-state/local-volumes.ts'
import { buildPlannerView } from '../../fleet/state/planner-view.ts'
import { nodesWithoutHost } from '../../clusters/hostless-nodes.ts'
import { finding } from '../../core/planner/finding.ts'
import { notice, warning } from './levels.ts'
import { networkChecksOf } from '../../hosts/queries/network-checks.ts'
import { declaredOffNodesOf } from '../../fleet/state/declared-off.ts'
import { hostOfNode } from '../../fleet/state/host-name.ts'
import { withheldMbOf } from '../../core/planner/kubelet/memory-reserve.ts'
import { idsOf, formatHostNames } from '../../core/planner/cluster-state/names.ts'

const minuteOf = (at: Time): string => `${new Date(at).toISOString().slice(11, 16)} UTC`

/** Reports each host of a cluster that keeps disconnecting and reconnecting, as of `now` (ms). */
export const findFlappingHosts = (
  state: FleetState,
  { resolved: { roles } }: ClusterRow,
  now: Time,
): readonly Finding[] =>
  disconnectTimesOf(state).size === 0
    ? []
    : memberHostsOf(state, roles).flatMap(({ id, name }) => {
        const times = flappingDisconnectTimes(state, id, now)
        if (times.length === 0) return []
        const args = { host: name, count: times.length, times: times.slice(-5).map(minuteOf).join(', ') }
        return [warning('finding.flapping', args, [id])]
      })

/**
 * Reports an error that a running k3s keeps logging. It is information, because many such errors are
 * harmless.
 */
export const findRepeatedErrors = (state: FleetState, { resolved }: ClusterRow): Finding[] => {
  const affected = memberHostsOf(state, resolved.roles).filter(
    (host) => host.facts?.value.facts.health?.k3s?.reason === 'RepeatedError' && isHostOnline(state, host),
  )
  const [first] = affected
  if (first === undefined) return []
  const error = first.facts?.value.facts.health?.k3s?.evidence ?? ''
  const others = affected.length === 1 ? '' : ` (and errors on ${formatHostNames(affected.slice(1))})`
  const args = { host: first.name, others, error }
  return [notice('finding.repeated-error', args, idsOf(affected))]
}

/**
 * Reports each host that came back after it was automatically replaced, and has volumes that the operator
 * must decide about.
 */
export const findReturnedHostsWithVolumes = (
  state: FleetState,
  { name, resolved: { lost } }: ClusterRow,
  now: number,
): readonly Finding[] => {
  if (lost === undefined) return []
  const { hosts } = buildPlannerView(state, { cluster: name, hosts: 'members', now })
  return (Object.keys(lost) as HostId[]).flatMap((id) => {
    const host = hosts[id]
    const one = lost[id]
    if (host === undefined || one === undefined || !isKeptForLocalVolumes(host, one)) return []
    const args = {
      host: host.name,
      cluster: name,
      volumes: formatVolumes(volumesReportedSinceLoss(host, one)),
      folder: LOCAL_VOLUMES_DIR,
    }
    return [warning('finding.spared', args, [id])]
  })
}

/** The finding lists at most this many Nodes. The rest appear once those are deleted. */
const MAX_LISTED_NODES = 10

/**
 * Reports Nodes that aren't Ready and belong to no host. Kubernetes keeps them, and their pods, until the
 * operator deletes them.
 */
export const findDeadNodes = (state: FleetState, cluster: ClusterRow): readonly Finding[] => {
  const dead = nodesWithoutHost(state, cluster).filter(({ ready }) => !ready)
  if (dead.length === 0) return []
  const nodes = dead.slice(0, MAX_LISTED_NODES).map(({ name }) => name)
  return [notice('finding.dead-nodes', { cluster: cluster.name, nodes: nodes.join(' ') })]
}

/** Returns the problems from the last network check as warnings, because none of them blocks Drover. */
export const findBlockedNetworkPaths = (
  state: FleetState,
  { name, createdAt }: ClusterRow,
): readonly Finding[] => {
  const { at = 0, findings = [] } = networkChecksOf(state).get(name) ?? {}
  return at < createdAt
    ? []
    : findings.filter(({ level }) => level !== 'note').map((found) => ({ ...found, level: 'asks' }))
}

/** Reports each host that is declared off. It is information, because the host's loss has its own alert. */
export const findDeclaredOffHosts = (state: FleetState, cluster: ClusterRow): readonly Finding[] =>
  declaredOffNodesOf(state, cluster).flatMap(({ name, ready }) => {
    const host = hostOfNode(state, cluster, name)
    if (host === undefined) return []
    const code = ready ? 'finding.declared-off.returned' : 'finding.declared-off'
    return [notice(code, { host: host.name }, [host.id])]
  })

/** Reports each host that has lost so much memory that its kubelet refuses Drover's reserve. */
export const findExcessiveReserves = (
  state: FleetState,
  { name, resolved }: ClusterRow,
): readonly Finding[] =>
  memberHostsOf(state, resolved.roles).flatMap(({ id, name: host, inventory }) => {
    const reserved = withheldMbOf(resolved, id)
    const memory = inventory.sections.hardware?.memoryMb ?? 0
    const message = createMessage('finding.reserve-exceeds-memory', { cluster: name, host, reserved, memory })
    return memory > 0 && reserved >= memory ? finding('asks', message, [id]) : []
  })
