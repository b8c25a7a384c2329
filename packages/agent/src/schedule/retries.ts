import type { Firing, Time } from '@drover/protocol'
import { retryOf, type Tried, type Waiting } from '../core/schedule/retry.ts'

/** Dependencies for retrying failed scheduled jobs. */
export type RetryOptions = {
  /** Returns the journaled attempts of a scheduled job, or null if there are none. */
  readonly tried: (firing: Firing) => Tried | null
  readonly fire: (firing: Firing) => Promise<void>
  /** True while jobs must wait because k3s is starting. */
  readonly isPutOff: () => Promise<boolean>
}

/** Tracks failed scheduled jobs that are waiting for a retry. */
export type Retries = {
  /** Notes that a job has failed, so that the next poll reads the journals. */
  readonly failed: () => void
  /**
   * Retries the jobs that are due at `now` (ms). `fired` returns the scheduled time of each schedule's last
   * job. Journals are only read after a failure.
   */
  readonly look: (now: Time, fired: () => Promise<Readonly<Record<string, Time>>>) => Promise<void>
}

/** The first poll checks every schedule, because an earlier process may have left a failed job. */
export const createRetries = ({ tried, fire, isPutOff }: RetryOptions): Retries => {
  const waiting = new Map<string, Waiting>()
  let owed = true
  const lookAt = async (now: Time, schedule: string, at: Time): Promise<void> => {
    const firing: Firing = { what: 'sched', schedule, at }
    const retry = retryOf({ at, tried: tried(firing), waiting: waiting.get(schedule) ?? null, now })
    if (retry.is === 'wait') waiting.set(schedule, retry.waiting)
    if (retry.is === 'wait' || (retry.is === 'due' && (await isPutOff()))) return
    if (retry.is === 'due') await fire(firing)
    waiting.delete(schedule)
  }
  return {
    failed: () => {
      owed = true
    },
    look: async (now, fired) => {
      if (!owed && waiting.size === 0) return
      const last = await fired()
      owed = false
      for (const schedule of waiting.keys()) if (last[schedule] === undefined) waiting.delete(schedule)
      for (const [schedule, at] of Object.entries(last)) await lookAt(now, schedule, at)
    },
  }
}
