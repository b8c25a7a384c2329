import type { ScheduledJob, Time } from '@drover/protocol'
import { decideJobRetry, type JobAttempts, type PendingRetry } from '../core/schedule/retry.ts'

export type JobRetryOptions = {
  /** Returns the journaled attempts of a scheduled job, or null if there are none. */
  readonly tried: (job: ScheduledJob) => JobAttempts | null
  readonly fire: (job: ScheduledJob) => Promise<void>
  /** True while jobs must wait because k3s is starting. */
  readonly isDeferred: () => Promise<boolean>
}

/** Tracks failed scheduled jobs that are waiting for a retry. */
export type JobRetries = {
  /** Records that a job has failed, so that the next poll looks in the journals for jobs to retry. */
  readonly failed: () => void
  /**
   * Retries the jobs that are due at `now` (ms). `fired` returns the scheduled time of each schedule's last
   * job. Journals are only read after a failure.
   */
  readonly poll: (now: Time, fired: () => Promise<Readonly<Record<string, Time>>>) => Promise<void>
}

/**
 * Creates the tracker that retries failed scheduled jobs. Its first poll checks every schedule, because a job
 * may have failed before the agent restarted.
 */
export const createJobRetries = ({ tried, fire, isDeferred }: JobRetryOptions): JobRetries => {
  const waiting = new Map<string, PendingRetry>()
  let needsCheck = true
  const retryIfDue = async (now: Time, schedule: string, at: Time): Promise<void> => {
    const job: ScheduledJob = { what: 'sched', schedule, at }
    const retry = decideJobRetry({ at, tried: tried(job), waiting: waiting.get(schedule) ?? null, now })
    if (retry.is === 'wait') waiting.set(schedule, retry.waiting)
    if (retry.is === 'wait' || (retry.is === 'due' && (await isDeferred()))) return
    if (retry.is === 'due') await fire(job)
    waiting.delete(schedule)
  }
  return {
    failed: () => {
      needsCheck = true
    },
    poll: async (now, fired) => {
      if (!needsCheck && waiting.size === 0) return
      const last = await fired()
      needsCheck = false
      for (const schedule of waiting.keys()) if (last[schedule] === undefined) waiting.delete(schedule)
      for (const [schedule, at] of Object.entries(last)) await retryIfDue(now, schedule, at)
    },
  }
}
