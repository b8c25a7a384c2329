import { randomInt } from 'node:crypto'
import type { Time } from '@drover/protocol'
import { EPOCHS_PER_TERM, type HelloBody, isLaterTerm, termOf } from '@drover/protocol/wire'
import type { Context } from '../context.ts'
import { readSetting } from '../../store/settings.ts'

type Deps = Pick<Context, 'epoch' | 'wallTime'>

/**
 * The clock readings, in Unix seconds, that can serve as a term. In this range, a term's epochs are safe
 * integers.
 */
const CLOCK_TERMS = { min: 1e9, max: 8e9 } as const
/**
 * A host can report any epoch. An epoch that exceeds ours by more than this is believed only if its term is a
 * plausible time, as after a recovery.
 */
const MAX_EPOCH_LEAD = 1_000_000
const MAX_CLOCK_LEAD_S = 86_400

/**
 * Returns the epoch of a coordinator that takes over. The term is the time in seconds, so that a recovery
 * also outranks an earlier recovery that isn't recorded in its backup. The random parts distinguish two
 * recoveries that happen in the same second, or with a wrong clock.
 */
export const takeoverEpoch = (highest: number, now: Time): number => {
  const floor = Math.max(termOf(highest), CLOCK_TERMS.min)
  const seconds = Math.floor(now / 1000)
  const term = seconds > floor && seconds < CLOCK_TERMS.max ? seconds : floor + 1 + randomInt(1000)
  if (!Number.isSafeInteger((term + 1) * EPOCHS_PER_TERM))
    throw new RangeError(`the epoch ${String(highest)} is too high to come from a coordinator`)
  return term * EPOCHS_PER_TERM + randomInt(EPOCHS_PER_TERM / 2)
}

export const isPlausibleEpoch = ({ epoch, wallTime }: Deps, seen: number): boolean =>
  seen - epoch <= MAX_EPOCH_LEAD ||
  (termOf(seen) > CLOCK_TERMS.min &&
    termOf(seen) <= Math.max(wallTime() / 1000, termOf(epoch)) + MAX_CLOCK_LEAD_S)

/** Whether a host claims to have accepted a coordinator that took over from this one. It may be lying. */
export const hasSeenLaterTerm = (context: Deps, { maxEpochSeen }: HelloBody): boolean =>
  isLaterTerm(maxEpochSeen, context.epoch) && isPlausibleEpoch(context, maxEpochSeen)

/**
 * Call it right before deleting something that a successor also uses. The query runs on the connection that
 * holds the lock, so it fails if this coordinator was frozen or cut off meanwhile.
 */
export const confirmActive = async ({ db }: Pick<Context, 'db'>): Promise<void> => {
  await readSetting(db, 'epoch')
}
