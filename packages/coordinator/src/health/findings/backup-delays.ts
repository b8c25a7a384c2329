import type { Ms, Time } from '@drover/protocol'
import { defineFeatureState } from '../../fleet/state/feature-state.ts'

/** Since when a piece of backup work has been outstanding. `progress` is how far the work had got by then. */
type BackupDelay = { readonly since: Time; readonly progress: Time | null }

/** What is outstanding, by series and then by a name for the work. It starts empty. */
type BackupDelays = Map<string, Map<string, BackupDelay>>

/** Returns for how long a piece of work has been outstanding without progress. */
export type DelayTimer = (work: string, progress?: Time | null) => Ms

/** Since when copies and drills have been outstanding. */
export const backupDelaysOf = defineFeatureState((): BackupDelays => new Map())

/**
 * Calls `check` with a timer for a backup series. Work that `check` no longer asks the timer about is
 * forgotten.
 */
export const timeDelays = <T>(
  delays: BackupDelays,
  { series, now }: { readonly series: string; readonly now: Time },
  check: (delayOf: DelayTimer) => T,
): T => {
  const before = delays.get(series)
  const after = new Map<string, BackupDelay>()
  const result = check((work, progress = null) => {
    const known = before?.get(work)
    const delay = known?.progress === progress && known.since <= now ? known : { since: now, progress }
    after.set(work, delay)
    return now - delay.since
  })
  if (after.size === 0) delays.delete(series)
  else delays.set(series, after)
  return result
}
