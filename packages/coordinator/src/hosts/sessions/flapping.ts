import { type HostId, HOUR_MS, type Time } from '@drover/protocol'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { defineFeatureState, deleteKey } from '../../fleet/state/feature-state.ts'

/**
 * Disconnects per hour at which a host counts as flapping. Two are normal, for example a reboot and a Drover
 * agent upgrade.
 */
const FLAP_THRESHOLD = 3

/** Each host's disconnect times within the last hour. */
export const disconnectTimesOf = defineFeatureState(() => new Map<HostId, readonly Time[]>(), {
  onHostRemoved: deleteKey,
})

const withinHour = (times: readonly Time[], now: Time): readonly Time[] =>
  times.filter((at) => now - at < HOUR_MS)

/** Records that a host disconnected at `now`. */
export const recordDisconnect = (state: FleetState, id: HostId, now: Time): void =>
  void disconnectTimesOf(state).set(id, [...withinHour(disconnectTimesOf(state).get(id) ?? [], now), now])

/**
 * Returns a host's disconnect times in the last hour if there were enough to count as flapping, otherwise an
 * empty list.
 */
export const flappingDisconnectTimes = (state: FleetState, id: HostId, now: Time): readonly Time[] => {
  const times = withinHour(disconnectTimesOf(state).get(id) ?? [], now)
  return times.length < FLAP_THRESHOLD ? [] : times
}
