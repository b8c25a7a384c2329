import type { HostId, Time } from '@drover/protocol'
import { DEFAULT_REBOOT_TIMEOUT_MINUTES } from '@drover/protocol/maintenance'
import { hasOpenReboot } from '../../fleet/state/activity.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { isPoweredOff } from '../../fleet/state/host-power.ts'
import { clusterOfHost, openRunOf } from '../../fleet/state/queries.ts'

/**
 * A reboot is expected until its run gives up waiting. Without a run that waits, as after a cancellation, it
 * ends after the default time limit.
 */
export const isRebootExpected = (state: FleetState, id: HostId, now: Time): boolean => {
  const change = state.k3sChanges.get(id)
  if (change === undefined || !hasOpenReboot(state, id)) return false
  const run = openRunOf(state, clusterOfHost(state, id)?.name ?? '')
  if (run?.id === change.run && run.state.kind !== 'paused') return run.state.kind !== 'asking'
  return now - change.createdAt < DEFAULT_REBOOT_TIMEOUT_MINUTES * 60_000
}

/** True while Drover is rebooting a host or has powered it off, so that its absence is no fault. */
export const isAbsenceExpected = (state: FleetState, id: HostId, now: Time): boolean =>
  isRebootExpected(state, id, now) || isPoweredOff(state, id, now)
