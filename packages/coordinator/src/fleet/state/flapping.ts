import type { HostId, Time } from '@drover/protocol'
import type { FleetState } from './fleet-state.ts'

const HOUR_MS = 3_600_000
/**
 * Disconnects per hour at which a host counts as flapping. Two are normal, for example a reboot and a Drover
 * agent upgrade.
 */
const FLAP_THRESHOLD = 3

const withinHour = (times: readonly Time[], now: Time): readonly Time[] =>
  times.filter((at) => now - at < HOUR_MS)

/** Records that a host disconnected at `now`. */
export const recordDisconnect = (
  { disconnectTimes }: Pick<FleetState, 'disconnectTimes'>,
  id: HostId,
  now: Time,
): void => void disconnectTimes.set(id, [...withinHour(disconnectTimes.get(id) ?? [], now), now])

/**
 * Returns a host's disconnect times in the last hour if there were enough to count as flapping, otherwise an
 * empty list.
 */
export const flappingDisconnectTimes = (
  { disconnectTimes }: Pick<FleetState, 'disconnectTimes'>,
  id: HostId,
  now: Time,
): readonly Time[] => {
  const times = withinHour(disconnectTimes.get(id) ?? [], now)
  return times.length < FLAP_THRESHOLD ? [] : times
}
