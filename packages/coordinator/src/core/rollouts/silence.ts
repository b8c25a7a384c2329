// A box that goes silent after its change may have been switched off, or the change may have cut it off. Only
// its return tells which, so a rollout waits while there are too many such boxes.
import type { Ms, Time } from '@drover/protocol'
import { isWaitingForTurn, type Rollout, type RolloutItem } from './rollout.ts'
import { namedCanariesOf } from './choose-wave.ts'

export type Silence = { readonly since: Time; readonly allowanceMs: Ms }

/**
 * The changed items whose boxes are unreachable, and the boxes that are named as canary and postponed, by
 * name.
 */
export type Silences = ReadonlyMap<string, Silence>

/** A box that was still in contact this long after its change wasn't cut off by it. */
export const SUSPECT_WITHIN_MS = 3_600_000
const TOLERATED_SHARE = 0.1
/** A postponed box isn't held by this few that passed their waves before it, and then closed. */
const MAX_EARLIER_SUSPECTS = 2
/** A rollout that is held for longer than a long weekend alerts, whatever `offlineAlertAfter` allows. */
const MAX_QUIET_HOLD_MS = 3 * 86_400_000

export const isUndecided = ({ state }: RolloutItem): boolean =>
  state === 'running' || state === 'verifying' || state === 'watching'

export const wasChanged = (item: RolloutItem): boolean => isUndecided(item) || item.state === 'done'

/** Returns the silent items if they are too many for the rollout to go on, and otherwise none. */
export const findHoldingItems = (rollout: Rollout, silences: Silences): readonly RolloutItem[] => {
  const named = namedCanariesOf(rollout)
  if (named.length > 0 && named.every(({ name }) => silences.has(name))) return named
  const { items, postponedAt } = rollout
  const changed = items.filter(wasChanged)
  const passed = changed.filter(({ state }) => state === 'done')
  const undecided = changed.filter((item) => isUndecided(item) && silences.has(item.name))
  const isSuspect = ({ name, endedAt }: RolloutItem): boolean =>
    (silences.get(name)?.since ?? Infinity) - (endedAt ?? 0) < SUSPECT_WITHIN_MS
  const suspects = items.some(isWaitingForTurn) ? passed.filter(isSuspect) : []
  const counts = ({ endedAt }: RolloutItem): boolean =>
    (endedAt ?? 0) > (postponedAt ?? -1) || suspects.length > MAX_EARLIER_SUSPECTS
  const silent = [...undecided, ...suspects.filter(counts)]
  const isTooMany =
    undecided.length >= passed.length || silent.length > Math.max(1, changed.length * TOLERATED_SHARE)
  return isTooMany ? silent : []
}

/** Leaves out the boxes that may still be closed for the night. */
export const overdueSilences = (silences: Silences, now: Time): Silences =>
  new Map(
    [...silences].filter(
      ([, { since, allowanceMs }]) => now - since >= Math.min(allowanceMs, MAX_QUIET_HOLD_MS),
    ),
  )
