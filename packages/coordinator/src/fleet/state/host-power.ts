import type { HostId, Time } from '@drover/protocol'
import { type HostPower, isExpectedOff } from '../../core/run/shutdown-record.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { FleetState } from './fleet-state.ts'
import { clusterOfHost, memberIdsIn } from './queries.ts'

export const hostPowerOf = ({ live }: FleetState, id: HostId): HostPower => ({
  id,
  isOnline: live.get(id)?.online === true,
  boot: live.get(id)?.boot,
})

export const memberPowerOf = (state: FleetState, { resolved }: ClusterRow): readonly HostPower[] =>
  memberIdsIn(resolved.roles).map((id) => hostPowerOf(state, id))

/** Whether a shutdown has powered a host off, so that its absence is no fault. */
export const isPoweredOff = (state: FleetState, id: HostId, now: Time): boolean =>
  state.shutdowns.size > 0 &&
  isExpectedOff(state.shutdowns.get(clusterOfHost(state, id)?.uid ?? ''), hostPowerOf(state, id), now)

export const poweredOffViewOf = (state: FleetState, id: HostId, now: Time): { readonly poweredOff?: true } =>
  isPoweredOff(state, id, now) ? { poweredOff: true } : {}
