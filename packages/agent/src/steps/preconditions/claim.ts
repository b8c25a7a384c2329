import type { ClusterClaim, ClusterName } from '@drover/protocol'
import type { HostReader } from '../../host/host.ts'
import { readClaim, readClaimFile } from '../../host/read/k3s-markers.ts'
import { blocked, type BlockedCheck } from '../shared/step.ts'

/** The cluster that a step is meant for, and that cluster's restore generation (incarnation). */
export type ExpectedClaim = { readonly cluster: ClusterName; readonly incarnation: number }

const claimMismatch = (claim: ClusterClaim, { cluster, incarnation }: ExpectedClaim): string | null => {
  if (claim.cluster !== cluster) return `this host belongs to cluster ${claim.cluster}`
  if (claim.incarnation === incarnation) return null
  return `this host has generation ${String(claim.incarnation)} of the cluster data, but the order is for generation ${String(incarnation)}`
}

/**
 * Returns the host's cluster membership record (claim) if it has the expected cluster and restore generation,
 * otherwise an error message.
 */
export const matchClaim = async (
  host: HostReader,
  expected: ExpectedClaim,
): Promise<ClusterClaim | string> => {
  const claim = await readClaimFile(host)
  if (claim === null || claim === 'damaged') return `claim.json is ${claim ?? 'missing'}`
  return claimMismatch(claim, expected) ?? claim
}

/**
 * For the steps of a restore: returns the host's cluster membership record (claim) if it has the expected
 * cluster and the new or an earlier restore generation, otherwise an error message.
 */
export const matchClaimOrEarlier = async (
  host: HostReader,
  { cluster, incarnation }: ExpectedClaim,
): Promise<ClusterClaim | string> => {
  const claim = await readClaimFile(host)
  if (claim === null || claim === 'damaged') return `claim.json is ${claim ?? 'missing'}`
  if (claim.cluster !== cluster) return `this host belongs to cluster ${claim.cluster}`
  return claim.incarnation > incarnation
    ? `this host has generation ${String(claim.incarnation)} of the cluster data, which is newer than generation ${String(incarnation)}`
    : claim
}

/** Blocks a step unless the host has the expected cluster and restore generation. */
export const checkExpectedClaim = async (
  host: HostReader,
  expected: ExpectedClaim,
): Promise<BlockedCheck | null> => {
  const claim = await matchClaim(host, expected)
  return typeof claim === 'string' ? blocked('order.claim', claim) : null
}

/** Blocks a step on a host that doesn't belong to the cluster. */
export const checkClusterClaim = async (host: HostReader, cluster: string): Promise<BlockedCheck | null> =>
  (await readClaim(host))?.cluster === cluster
    ? null
    : blocked('order.claim', `this host doesn't belong to cluster ${cluster}`)
