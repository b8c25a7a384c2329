import type { Overview, HostOverview } from '../resources/overview.ts'

/** How long a Drover agent can be disconnected before its host counts as unreachable. */
export const UNREACHABLE_AFTER_MS = 45_000

/**
 * Returns true once a host has been disconnected for too long. The time counts from the disconnect or from
 * the coordinator's start, whichever is later, so that hosts can reconnect after a coordinator restart. A
 * host that Drover is rebooting is expected to be away.
 */
export const isHostUnreachable = (
  { silentSince, rebooting }: HostOverview,
  { startedAt }: Pick<Overview, 'startedAt'>,
  now: number,
): boolean =>
  silentSince !== null && rebooting !== true && now - Math.max(silentSince, startedAt) >= UNREACHABLE_AFTER_MS

/** True if a disconnected host is known to be down: its Node isn't Ready, and its peers get no answer. */
export const isHostDown = ({ others: { node, reached, answers }, cluster }: HostOverview): boolean =>
  cluster !== null && reached === false && node === 'notReady' && answers !== true

/** True if the servers' reports show that k3s is still running on a disconnected host. */
export const isK3sStillRunning = ({ others: { node, reached }, cluster }: HostOverview): boolean =>
  cluster !== null && reached !== false && node !== 'notReady' && (node === 'ready' || reached === true)

/** Describes a disconnected host's state, based on what the cluster's servers report about it. */
export const describeUnreachableHost = (host: HostOverview): string => {
  if (host.cluster === null) return 'unreachable'
  const { occupant } = host.others
  if (occupant !== undefined)
    return occupant.isReinstalled
      ? `reinstalled as ${occupant.host}`
      : `unreachable; ${occupant.host} has its address`
  if (host.others.answers === true) return 'not responding'
  if (isHostDown(host)) return 'down'
  if (host.others.reached === false) return "unreachable; the other servers can't reach it either"
  if (host.others.node === 'notReady') return "unreachable; its Node isn't Ready"
  return isK3sStillRunning(host) ? 'unreachable; k3s is still running' : 'unreachable; k3s state unknown'
}

/** Returns true if the host's agent reports that k3s is not running although it should be. */
export const hasK3sFailed = ({ silentSince, cluster, k3s, does, fatal }: HostOverview): boolean =>
  silentSince === null &&
  cluster !== null &&
  does === null &&
  (k3s === 'failed' || k3s === 'stopped' || fatal !== null)

/** A host that has left its cluster, or has never been in one, isn't free while it has k3s. */
export const isHostFree = (host: { readonly cluster: string | null; readonly k3s: unknown }): boolean =>
  host.cluster === null && host.k3s === null
