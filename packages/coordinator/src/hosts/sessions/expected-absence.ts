import type { HostId, Time } from '@drover/protocol'
import { isRebootExpected } from '../../fleet/state/activity.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { isPoweredOff } from '../../fleet/state/host-power.ts'

/** True while Drover is rebooting a host or has powered it off, so that its absence is no fault. */
export const isAbsenceExpected = (state: FleetState, id: HostId, now: Time): boolean =>
  isRebootExpected(state, id, now) || isPoweredOff(state, id, now)
