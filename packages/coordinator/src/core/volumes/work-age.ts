// Decides when a backup, copy, check or prune has hung, and when a stopped workload has been down too long.
import { MINUTE_MS, type Ms, type Time } from '@drover/protocol'

const STALL_LIMIT_MS: Ms = 30 * MINUTE_MS
/** The limit without progress while a workload is stopped. */
const STOPPED_STALL_LIMIT_MS: Ms = 10 * MINUTE_MS
export const DEFAULT_MAX_STOP_MINUTES = 30
/** After this long without progress, work no longer counts towards the limits that all clusters share. */
const YIELD_AFTER_MS: Ms = 2 * MINUTE_MS
/** A limit must still be exceeded this much later, because the coordinator itself may have been paused. */
const CONFIRM_MS: Ms = 2_000

export type WorkAge = {
  /** Any text that changes while the work makes progress. */
  readonly progress: string
  readonly progressAt: Time
  /** Set once the work stops a workload. */
  readonly stop: { readonly at: Time; readonly limitMs: Ms } | null
  /** When a limit was first seen to be exceeded. */
  readonly exceededAt: Time | null
}

export type ExceededLimit = { readonly kind: 'stalled' | 'stopped'; readonly limitMs: Ms }

export const startWork = (now: Time): WorkAge => ({
  progress: '',
  progressAt: now,
  stop: null,
  exceededAt: null,
})

const exceededLimitOf = ({ progressAt, stop }: WorkAge, now: Time): ExceededLimit | null => {
  const limitMs = stop === null ? STALL_LIMIT_MS : STOPPED_STALL_LIMIT_MS
  if (now - progressAt >= limitMs) return { kind: 'stalled', limitMs }
  return stop !== null && now - stop.at >= stop.limitMs ? { kind: 'stopped', limitMs: stop.limitMs } : null
}

/** Returns the work's new age, and the limit for which it must be ended now, if any. */
export const observeWork = (
  before: WorkAge,
  progress: string,
  now: Time,
): { readonly age: WorkAge; readonly limit: ExceededLimit | null } => {
  const age = progress === before.progress ? before : { ...before, progress, progressAt: now }
  const limit = exceededLimitOf(age, now)
  const exceededAt = limit === null ? null : (age.exceededAt ?? now)
  return { age: { ...age, exceededAt }, limit: now - (exceededAt ?? now) >= CONFIRM_MS ? limit : null }
}

/** Whether other clusters wait for this work. They never wait for work that seems to hang. */
export const holdsUpOthers = ({ progressAt }: WorkAge, now: Time): boolean =>
  now - progressAt < YIELD_AFTER_MS
