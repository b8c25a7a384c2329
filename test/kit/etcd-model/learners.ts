/** How often k3s on the etcd leader checks the learners. */
export const LEARNER_CHECK_INTERVAL_MS = 15_000

/** A learner that makes no progress for this long is removed. */
const STALL_TIMEOUT_MS = 300_000

/**
 * Decides what k3s on the etcd leader does with a learner. `stillMs` is how long the learner has made no
 * progress.
 */
export const decideLearnerAction = ({
  synced,
  stillMs,
}: {
  readonly synced: boolean
  readonly stillMs: number
}): 'promote' | 'remove' | 'wait' => {
  if (synced) return 'promote'
  return stillMs >= STALL_TIMEOUT_MS ? 'remove' : 'wait'
}
