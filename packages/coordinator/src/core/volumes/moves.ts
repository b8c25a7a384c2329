// Decides whether volumes can move.
import type { ClusterSpec } from '@drover/protocol'
import type { Claim } from '@drover/protocol/volumes'
import { parentFolderOf, whyNotCovered } from './policy.ts'
import type { DiskSpace } from './room.ts'

/** The share of a disk that must stay free, because the kubelet evicts pods when less is. */
const RESERVED_SHARE = 0.1

export const roomForMove = ({ diskBytes, freeBytes }: DiskSpace): number =>
  Math.max(0, freeBytes - RESERVED_SHARE * diskBytes)

/** Returns why a claim can't move, or null. */
export const moveObstacleOf = (spec: ClusterSpec, claim: Claim): string | null => {
  if (claim.volume === null) return 'it has no volume until a pod uses it'
  if (claim.volume.mount !== undefined) return "it isn't a folder on one host"
  if (claim.isDeleting) return 'it is being deleted'
  if (claim.barePod !== null) return `its pod ${claim.barePod} has no controller, so delete that first`
  // A move copies the files, also of a claim that is backed up as a dump.
  const { path } = claim.volume.local ?? {}
  return path !== undefined && parentFolderOf(spec, path) === null
    ? `its folder ${path} isn't below one in volumeBackups.folders`
    : whyNotCovered(spec, claim)
}
