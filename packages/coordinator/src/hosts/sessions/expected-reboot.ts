import type { HostId, Time } from '@drover/protocol'
import { DEFAULT_REBOOT_TIMEOUT_MINUTES } from '@drover/protocol/maintenance'
import { isRunActive } from '../../core/run/run.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

/**
 * True while Drover is rebooting a host, so that its absence is no fault. That ends when its run gives up
 * waiting. Without a run that waits, as after a cancellation, it ends after the default time limit.
 */
export const isRebootExpected = (state: FleetState, id: HostId, now: Time): boolean => {
  const change = state.k3sChanges.get(id)
  if (change?.kind !== 'host.reboot' || change.endedAt !== null) return false
  const run = state.runs.get(clusterOfHost(state, id)?.name ?? '')
  if (run?.id === change.run && (isRunActive(run) || run.state.kind === 'asking')) return isRunActive(run)
  return now - change.createdAt < DEFAULT_REBOOT_TIMEOUT_MINUTES * 60_000
}
