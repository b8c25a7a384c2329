import type { Overview, HostOverview } from '../resources/overview.ts'

/** How long a Drover agent can be disconnected before its host counts as unreachable. */
export const UNREACHABLE_AFTER_MS = 45_000

/**
 * The timeout starts when the host disconnected or when the coordinator started, whichever is later, so that
 * hosts have time to reconnect.
 */
export const isHostUnreachable = (
  { silentSince }: HostOverview,
  { startedAt }: Pick<Overview, 'startedAt'>,
  now: number,
): boolean => silentSince !== null && now - Math.max(silentSince, startedAt) >= UNREACHABLE_AFTER_MS

/** Describes a disconnected host's state, based on what the cluster's servers report about it. */
export const describeUnreachableHost = ({ others: { node, reached }, cluster }: HostOverview): string => {
  if (cluster === null) return 'silent'
  if (reached === false) return node === 'notReady' ? 'down' : "silent; the other servers can't reach it"
  if (node === 'notReady') return "silent; its Node isn't Ready"
  return node === 'ready' || reached === true ? 'silent; k3s is still running' : 'silent; k3s state unknown'
}

/** Returns true if the host's agent reports that k3s is not running although it should be. */
export const hasK3sFailed = ({ silentSince, cluster, k3s, does, fatal }: HostOverview): boolean =>
  silentSince === null &&
  cluster !== null &&
  does === null &&
  (k3s === 'failed' || k3s === 'stopped' || fatal !== null)
