import type { Claim, ClusterName } from '@drover/protocol'
import type { HostReader } from '../../host/host.ts'
import { readClaimFile } from '../../host/read/k3s-markers.ts'

/** The cluster and the incarnation that an order is for. */
export type ExpectedClaim = { readonly cluster: ClusterName; readonly incarnation: number }

const claimMismatch = (claim: Claim, { cluster, incarnation }: ExpectedClaim): string | null => {
  if (claim.cluster !== cluster) return `this host belongs to cluster ${claim.cluster}`
  if (claim.incarnation === incarnation) return null
  return `this host has generation ${String(claim.incarnation)} of the cluster data, but the order is for generation ${String(incarnation)}`
}

/** Returns the host's claim if it matches the order's cluster and incarnation, otherwise an error message. */
export const matchClaim = async (host: HostReader, expected: ExpectedClaim): Promise<Claim | string> => {
  const claim = await readClaimFile(host)
  if (claim === null || claim === 'damaged') return `claim.json is ${claim ?? 'missing'}`
  return claimMismatch(claim, expected) ?? claim
}

/**
 * For orders that begin an incarnation: returns the host's claim if it is for that incarnation or an earlier
 * one, otherwise an error message.
 */
export const matchClaimOrEarlier = async (
  host: HostReader,
  { cluster, incarnation }: ExpectedClaim,
): Promise<Claim | string> => {
  const claim = await readClaimFile(host)
  if (claim === null || claim === 'damaged') return `claim.json is ${claim ?? 'missing'}`
  if (claim.cluster !== cluster) return `this host belongs to cluster ${claim.cluster}`
  return claim.incarnation > incarnation
    ? `this host has generation ${String(claim.incarnation)} of the cluster data, which is newer than generation ${String(incarnation)}`
    : claim
}
