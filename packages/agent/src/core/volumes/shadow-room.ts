// Decides how much of a disk the shadow copies may take.
import { type EvictionThreshold, evictionBytesOf } from '@drover/protocol/systems'

/** Below this, the kubelet starts to delete images. */
const FREE_SHARE_OF_DISK = 0.15
/** What a large copy leaves above a threshold that is higher than usual. */
const MARGIN_SHARE_OF_DISK = 0.05
/** A copy counts as small if it takes at most this share of the space above the threshold. */
const SMALL_SHARE = 0.1

type Disk = {
  readonly diskBytes: number
  /** What would be free without the copies. */
  readonly availableBytes: number
  readonly eviction: EvictionThreshold
}

/**
 * Returns the bytes that the copies must leave free. That is never less than the kubelet's eviction
 * threshold.
 */
export const shadowReserveOf = ({ diskBytes, availableBytes, eviction }: Disk): number => {
  const threshold = evictionBytesOf(eviction, diskBytes)
  const forLargeCopy = Math.max(FREE_SHARE_OF_DISK * diskBytes, threshold + MARGIN_SHARE_OF_DISK * diskBytes)
  const forSmallCopy = availableBytes - SMALL_SHARE * (availableBytes - threshold)
  return Math.max(threshold, Math.min(forLargeCopy, forSmallCopy))
}
