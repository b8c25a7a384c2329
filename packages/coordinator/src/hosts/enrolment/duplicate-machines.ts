import { createMessage, type Message, isBelowFloor, uninstallScriptOf } from '@drover/protocol'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { findReinstalled } from '../../fleet/state/reinstalled-hosts.ts'
import { scriptOn } from '../../fleet/state/replaced-hosts.ts'
import type { HostRow } from '../../store/hosts.ts'
import { oldAgentsMessage } from '../../core/planner/agent-support.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'

const isSameAndSet = (a: string | null, b: string | null): boolean => a !== null && a === b

/**
 * Reports known hosts that look like the same machine as this one, without merging them. The same machine-id
 * with a different product UUID or MACs means a cloned template. If all three match (a missing product UUID
 * matches another missing one), the machine was reinstalled.
 */
export const findDuplicateMachines = (
  others: readonly HostRow[],
  { name: host, machine }: Pick<HostRow, 'name' | 'machine'>,
): Message[] => {
  const twins = others.filter(
    (other) => other.state !== 'revoked' && isSameAndSet(other.machine.machineId, machine.machineId),
  )
  const earlier = twins.filter(
    (other) =>
      other.machine.productUuid === machine.productUuid && isSameAndSet(other.machine.macs, machine.macs),
  )
  const clone = twins.find((other) => !earlier.includes(other))
  return [
    ...earlier.map(({ name: other }) => createMessage('host.reinstalled', { host, other })),
    ...(clone === undefined ? [] : [createMessage('host.same-machine', { host, other: clone.name })]),
  ]
}

const FROM_ENROLMENT: ReadonlySet<string> = new Set([
  'host.same-machine',
  'host.reinstalled',
  'host.replaces',
])

/** Returns a host's stored findings. Those from its enrolment are checked again, so they end with their cause. */
const recheckedFindingsOf = (state: FleetState, host: HostRow): Message[] => {
  const lasting = host.findings.filter(({ code }) => !FROM_ENROLMENT.has(code))
  if (lasting.length === host.findings.length) return lasting
  const older = [...state.hosts.values()].filter(
    ({ id, enrolledAt }) => id !== host.id && enrolledAt <= host.enrolledAt,
  )
  const named = new Set(host.findings.map(({ args }) => args['other']))
  const replaced = older.find(
    (other) => named.has(other.name) && findReinstalled(state, other)?.id === host.id,
  )
  return replaced === undefined
    ? [...findDuplicateMachines(older, host), ...lasting]
    : [createMessage('host.replaces', { other: replaced.name, id: replaced.id }), ...lasting]
}

/** While the cluster exists, its own findings name such a host. */
const findLeftoverK3s = (state: FleetState, host: HostRow): Message[] => {
  const { claim, k3s } = host.facts?.value.facts ?? {}
  if (!claim || !k3s || state.clusters.has(claim.cluster) || clusterOfHost(state, host.id) !== null) return []
  const uninstall = scriptOn(host, uninstallScriptOf(k3s.role))
  return [createMessage('host.leftover-k3s', { host: host.name, cluster: claim.cluster, uninstall })]
}

/** A member's old Drover agent is a finding of its cluster. */
export const currentHostFindings = (state: FleetState, host: HostRow): Message[] => {
  const isOld = host.state === 'active' && isBelowFloor(host) && clusterOfHost(state, host.id) === null
  return [
    ...recheckedFindingsOf(state, host),
    ...findLeftoverK3s(state, host),
    ...(isOld ? [oldAgentsMessage([host])] : []),
  ]
}
