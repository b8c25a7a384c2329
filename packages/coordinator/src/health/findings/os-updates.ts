import { createMessage, type Finding, formatMessage } from '@drover/protocol'
import { formatNameList } from '@drover/protocol/summary'
import { wantsOsMaintenance } from '@drover/protocol/maintenance'
import { idsOf } from '../../core/planner/cluster-state/names.ts'
import { finding } from '../../core/planner/finding.ts'
import { defineFeatureState, deleteKey } from '../../fleet/state/feature-state.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { policyHold } from '../../fleet/state/holds.ts'
import { memberHostsOf } from '../../fleet/state/queries.ts'
import { MIN_REPORTED_FAILURE_MS } from '../../fleet/state/tasks.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { RunRow } from '../../store/runs.ts'
import { notice, warning } from './levels.ts'

/** Each cluster's latest OS updates and reboots, newest first, as they were when its run in front was `asOf`. */
export const osRunsOf = defineFeatureState(
  () => new Map<string, { readonly asOf: RunRow | undefined; readonly runs: readonly RunRow[] }>(),
  { onClusterDeleted: deleteKey },
)

export const latestOsRunsOf = (state: FleetState, { name }: ClusterRow): readonly RunRow[] =>
  osRunsOf(state).get(name)?.runs ?? []

export const hostsAwaitingReboot = (state: FleetState, { resolved }: ClusterRow): readonly HostRow[] =>
  memberHostsOf(state, resolved.roles).filter(({ facts }) => facts?.value.facts.rebootPending !== undefined)

/** Reports the hosts that need a reboot. That is information, not a fault. */
export const findPendingReboots = (state: FleetState, cluster: ClusterRow): Finding[] => {
  const { name, spec } = cluster
  const pending = hostsAwaitingReboot(state, cluster)
  if (pending.length === 0) return []
  const hosts = formatNameList(pending.map((host) => host.name))
  const { window, timeZone = 'UTC' } = spec.upgrade ?? {}
  return spec.osUpdates?.reboot === 'if-needed' && window !== undefined
    ? [notice('finding.reboot-planned', { hosts, window, timeZone }, idsOf(pending))]
    : [notice('finding.reboot-pending', { cluster: name, hosts }, idsOf(pending))]
}

/** Reports why the spec's OS updates can't start in the open window. A failure becomes a warning if it lasts. */
export const findBlockedOsUpdates = (state: FleetState, { name }: ClusterRow, now: number): Finding[] => {
  const failure = state.tasks.get('os-updates')?.failures.get(name)
  const why = failure?.message ?? policyHold(state, 'os-updates', name)
  if (why === undefined) return []
  const message = createMessage('finding.os-updates-blocked', { cluster: name, why })
  return [finding(now - (failure?.since ?? now) < MIN_REPORTED_FAILURE_MS ? 'note' : 'asks', message)]
}

/** Reports the policy's last update and reboot if they have failed, until a later one is done. */
export const findFailedOsUpdates = (state: FleetState, cluster: ClusterRow): Finding[] => {
  if (!wantsOsMaintenance(cluster.spec)) return []
  const runs = latestOsRunsOf(state, cluster)
  const kinds =
    hostsAwaitingReboot(state, cluster).length > 0
      ? (['os-update', 'reboot'] as const)
      : (['os-update'] as const)
  return kinds.flatMap((kind) => {
    const last = runs.find((run) => run.kind === kind && ['done', 'failed'].includes(run.state.kind))
    if (last?.origin !== 'os-updates' || last.state.kind !== 'failed') return []
    const args = { cluster: cluster.name, run: last.id, why: formatMessage(last.state.said) }
    return warning(kind === 'reboot' ? 'finding.reboot-failed' : 'finding.os-update-failed', args)
  })
}
