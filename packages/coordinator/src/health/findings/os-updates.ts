import { createMessage, type Finding } from '@drover/protocol'
import { formatNameList } from '@drover/protocol/summary'
import { type FleetState, memberHostsOf } from '../../fleet/state/fleet-state.ts'
import { MIN_REPORTED_FAILURE_MS } from '../../fleet/state/tasks.ts'
import type { ClusterRow } from '../../store/clusters.ts'

/** Reports the hosts that need a reboot. That is information, not a fault. */
export const findPendingReboots = (state: FleetState, { name, spec, resolved }: ClusterRow): Finding[] => {
  const pending = memberHostsOf(state, resolved.roles).filter(
    ({ facts }) => facts?.value.facts.rebootPending !== undefined,
  )
  if (pending.length === 0) return []
  const hosts = formatNameList(pending.map((host) => host.name))
  const { window, timeZone = 'UTC' } = spec.upgrade ?? {}
  const said =
    spec.osUpdates?.reboot === 'if-needed' && window !== undefined
      ? createMessage('finding.reboot-planned', { hosts, window, timeZone })
      : createMessage('finding.reboot-pending', { cluster: name, hosts })
  return [{ level: 'note', said, on: pending.map(({ id }) => id) }]
}

/** Reports why the spec's OS updates can't start in the open window. It becomes a warning if that lasts. */
export const findBlockedOsUpdates = ({ tasks }: FleetState, { name }: ClusterRow, now: number): Finding[] => {
  const failure = tasks.get('os-updates')?.failures.get(name)
  if (failure === undefined) return []
  const said = createMessage('finding.os-updates-blocked', { cluster: name, why: failure.message })
  return [{ level: now - failure.since < MIN_REPORTED_FAILURE_MS ? 'note' : 'asks', said, on: [] }]
}
