import type { HostId, View } from '@drover/protocol'

export type ServerPair = readonly [HostId, HostId]

export const serverPairsOf = (servers: readonly HostId[]): readonly ServerPair[] =>
  servers.flatMap((a, index) => servers.slice(index + 1).map((b): ServerPair => [a, b]))

/**
 * Returns the round-trip time between two hosts in µs, or null if neither measured it. The lower value is
 * used, because a busy host inflates its measurement.
 */
export const rttUsOf = ({ hosts }: View, [a, b]: ServerPair): number | null => {
  const reported = [hosts[a]?.measured?.value.rttUs?.[b], hosts[b]?.measured?.value.rttUs?.[a]].filter(
    (us) => us !== undefined,
  )
  return reported.length === 0 ? null : Math.min(...reported)
}

/** Returns the largest value, or null if any is missing or there are none. */
const maxKnownLatency = (values: readonly (number | null)[]): number | null => {
  const known = values.filter((value) => value !== null)
  return known.length === 0 || known.length < values.length ? null : Math.max(...known)
}

/**
 * Returns the slowest round trip between any two servers in µs. Null if one wasn't measured or there is only
 * one server.
 */
export const slowestRttUs = (view: View, servers: readonly HostId[]): number | null =>
  maxKnownLatency(serverPairsOf(servers).map((pair) => rttUsOf(view, pair)))

/** Returns the slowest p99 fsync time of the servers' disks in µs, or null if one wasn't measured. */
export const slowestFsyncUs = ({ hosts }: View, servers: readonly HostId[]): number | null =>
  maxKnownLatency(servers.map((id) => hosts[id]?.measured?.value.fsyncP99Us ?? null))
