import { createMessage, formatMessage, formatNameList, type Time } from '@drover/protocol'
import { chooseWave, namedCanariesOf } from './choose-wave.ts'
import {
  baselineOf,
  checkChangedItem,
  checkEarlierItem,
  type Fault,
  isApplicationFault,
  isHealthyBaseline,
  isUndecidedWorkload,
  withFaultConfirmed,
} from './health-gate.ts'
import { endIfNothingWaits } from './patch-rollout.ts'
import {
  goesOnByItself,
  isChanging,
  isWaitingForTurn,
  type ItemProgress,
  mapItems,
  type Obstacle,
  type Rollout,
  type RolloutItem,
} from './rollout.ts'
import { SETTLING_MS } from '../run/absence.ts'
import { findHoldingItems, isUndecided, overdueSilences, type Silences } from './silence.ts'

export type ItemHealth = {
  readonly faults: readonly Fault[]
  /** The baseline of the applications that the spec doesn't watch yet. The change may turn that on. */
  readonly unwatched?: readonly string[]
  /** The item has only just connected, so its faults may still clear on their own. */
  readonly hasJustConnected: boolean
  /** None of the item's servers is reachable, so its health is unknown. */
  readonly isOffline?: boolean
  /** Set for a cluster that may be switched off. */
  readonly box?: {
    /** Null while it is disconnected. */
    readonly connectedAt: Time | null
    /** The baseline from when it was last on and had settled. */
    readonly lastSettled: readonly string[]
  }
}

export type Observations = {
  readonly now: Time
  /** When this coordinator started. */
  readonly startedAt: Time
  /** The health of the items that `itemsToObserve` returned, by name. */
  readonly health: ReadonlyMap<string, ItemHealth>
  readonly silences: Silences
}

/** How long a postponed item waits before its next turn. */
const POSTPONE_MS = 60_000

const isInWave = ({ state }: RolloutItem): boolean => state === 'verifying' || state === 'watching'
const isReady = ({ state, message }: RolloutItem): boolean => state === 'pending' && message === null
const isFailed = ({ state }: RolloutItem): boolean => state === 'failed'

/** No wave waits for a silent box. */
const presentItemsOf = ({ items }: Rollout, silences: Silences): readonly RolloutItem[] =>
  items.filter(({ name }) => !silences.has(name))

/** True while a box is disconnected, or has only just come back after the time `after`. */
const isSettling = ({ box }: ItemHealth, now: Time, after: Time | null = null): boolean =>
  box !== undefined && (box.connectedAt ?? Infinity) > Math.max(now - SETTLING_MS, after ?? -Infinity)

/** Records what a kind has reported about an item. */
export const withProgress = (item: RolloutItem, progress: ItemProgress, now: Time): RolloutItem => {
  const { state, message = null, run = item.run } = progress
  if (state === 'running') return { ...item, state, message, run }
  if (state === 'postponed')
    return { ...item, state, message, run, wave: null, isCanary: false, baseline: null, endedAt: now }
  return { ...item, state: state === 'done' ? 'verifying' : state, message, run, endedAt: now }
}

/** Records on each waiting item the obstacle that keeps it from starting, if any. */
export const withObstacles = (
  rollout: Rollout,
  obstacleOf: (item: RolloutItem) => Obstacle | null,
  now: Time,
): Rollout =>
  mapItems(rollout, (item) => {
    if (!isWaitingForTurn(item)) return item
    const obstacle = obstacleOf(item)
    if (obstacle?.state === 'skipped') return { ...item, ...obstacle, endedAt: now }
    if (item.endedAt !== null && now - item.endedAt < POSTPONE_MS) return item
    return { ...item, state: 'pending', message: null, ...obstacle }
  })

const endedBeforePostponement = ({ postponedAt }: Rollout, { endedAt }: RolloutItem): boolean =>
  (endedAt ?? 0) <= (postponedAt ?? -1)

/**
 * Returns the items whose health `decideRollout` needs now. Between two waves, that is nearly all of them. A
 * template doesn't watch for late faults here, because it holds back each setting that has broken boxes.
 */
export const itemsToObserve = (
  rollout: Rollout,
  { now, silences }: Pick<Observations, 'now' | 'silences'>,
  watchesLateFaults: boolean,
): readonly RolloutItem[] => {
  const { waitEndsAt } = rollout
  const items = presentItemsOf(rollout, silences)
  const isBetweenWaves =
    goesOnByItself(rollout) &&
    items.some(isReady) &&
    findHoldingItems(rollout, silences).length === 0 &&
    !items.some((item) => isChanging(item) || item.state === 'verifying') &&
    (!items.some(isInWave) || now >= (waitEndsAt ?? Infinity))
  const isWatched = (item: RolloutItem): boolean =>
    item.state === 'done' && (watchesLateFaults || !endedBeforePostponement(rollout, item))
  return items.filter((item) => isInWave(item) || (isBetweenWaves && (isReady(item) || isWatched(item))))
}

const SILENT = createMessage('rollout.item.silent')

const withHealthChecked = (rollout: Rollout, { now, startedAt, health, silences }: Observations): Rollout => {
  const check = (item: RolloutItem, found: ItemHealth): RolloutItem => {
    const { faults, isOffline, box } = found
    const isBooting = isSettling(found, now, item.startedAt)
    // A postponed cluster may return weeks later. By then, only a broken application counts against the change.
    const late = endedBeforePostponement(rollout, item) ? faults.filter(isApplicationFault) : faults
    if (item.state === 'done') return isOffline === true || isBooting ? item : checkEarlierItem(item, late)
    const since = Math.max(
      startedAt,
      ...[item.endedAt, rollout.waitEndsAt, box?.connectedAt].map((at) => at ?? 0),
    )
    return isInWave(item) ? checkChangedItem(item, faults, { now, since, isSettling: isBooting }) : item
  }
  return mapItems(rollout, (item) => {
    if (isInWave(item) && silences.has(item.name)) return { ...item, state: 'verifying', message: SILENT }
    const found = health.get(item.name)
    if (found === undefined) return item
    const checked = check(item, found)
    return found.box === undefined ? checked : withFaultConfirmed(item, checked, { ...found.box, now })
  })
}

const stoppedAt = (rollout: Rollout, { name, message }: RolloutItem): Rollout => {
  const why = message === null ? '' : formatMessage(message)
  return {
    ...rollout,
    state: 'stopped',
    awaitsBoxes: false,
    message: createMessage('rollout.stopped', { id: rollout.id, name, why }),
  }
}

/**
 * Returns the first canary that the user named, if all named canaries are postponed. No other cluster may go
 * first in their place.
 */
const findPostponedCanary = (rollout: Rollout): RolloutItem | undefined => {
  const named = namedCanariesOf(rollout)
  const [first] = named
  if (first === undefined || first.message === null || named.some(({ state }) => state !== 'postponed'))
    return undefined
  const why = formatMessage(first.message)
  return { ...first, message: createMessage('rollout.item.canary-postponed', { why }) }
}

/**
 * Returns the faults that don't count against a change, or null if it is too early to tell. After a boot, an
 * old fault may have yet to show or have been repaired, and a new one may clear.
 */
const settledBaselineOf = (health: ItemHealth, now: Time): readonly string[] | null => {
  const { faults, hasJustConnected, box } = health
  if ((hasJustConnected && faults.length > 0) || faults.some(isUndecidedWorkload)) return null
  const present = baselineOf(faults)
  if (box === undefined || !isSettling(health, now)) return present
  const missing = box.lastSettled.filter((key) => !present.includes(key))
  const isAsBefore = present.every((key) => box.lastSettled.includes(key)) && isHealthyBaseline(missing)
  return isAsBefore ? box.lastSettled : null
}

const startWave = (rollout: Rollout, { now, health }: Observations): Rollout => {
  const candidates = rollout.items.filter(isReady).flatMap((item) => {
    const found = health.get(item.name)
    const baseline = found && settledBaselineOf(found, now)
    if (!baseline) return []
    const isHealthy = isHealthyBaseline(baseline) && !found.faults.some(isApplicationFault)
    return [{ item, baseline: [...baseline, ...(found.unwatched ?? [])], isHealthy }]
  })
  const baselines = new Map(candidates.map(({ item, baseline }) => [item, baseline]))
  const { items, isCanary } = chooseWave(rollout, candidates)
  const chosen = new Set(items)
  const wave = rollout.wave + (items.length > 0 ? 1 : 0)
  return mapItems({ ...rollout, state: 'running', wave }, (item) =>
    chosen.has(item)
      ? {
          ...item,
          state: 'starting',
          wave,
          isCanary,
          attempt: item.attempt + 1,
          baseline: item.baseline ?? baselines.get(item) ?? [],
          startedAt: item.startedAt ?? now,
          endedAt: null,
        }
      : item,
  )
}

/** A hold stops the rollout, and so alerts, once the boxes have been silent for longer than they may be off. */
const heldBy = (
  rollout: Rollout,
  silent: readonly RolloutItem[],
  { now, silences }: Observations,
): Rollout => {
  const args = { id: rollout.id, names: formatNameList(silent.map(({ name }) => name)) }
  const [overdue] = findHoldingItems(rollout, overdueSilences(silences, now))
  if (overdue === undefined)
    return { ...rollout, state: 'running', message: createMessage('rollout.held', args) }
  const message = createMessage('rollout.item.silent-too-long')
  return { ...stoppedAt(rollout, findPostponedCanary(rollout) ?? { ...overdue, message }), awaitsBoxes: true }
}

const nextWave = (rollout: Rollout, observations: Observations): Rollout => {
  const { now, silences } = observations
  const silent = findHoldingItems(rollout, silences)
  if (silent.length > 0) return heldBy(rollout, silent, observations)
  const canary = findPostponedCanary(rollout)
  if (canary !== undefined) return stoppedAt(rollout, canary)
  if (rollout.items.some(({ state }) => state === 'pending')) return startWave(rollout, observations)
  return rollout.items.some((item) => isWaitingForTurn(item) || isUndecided(item))
    ? {
        ...rollout,
        state: 'postponed',
        postponedAt: rollout.state === 'postponed' ? rollout.postponedAt : now,
      }
    : { ...rollout, state: 'done', endedAt: now }
}

const endWave = (rollout: Rollout): Rollout =>
  mapItems({ ...rollout, waitEndsAt: null }, (item) =>
    item.state === 'watching' ? { ...item, state: 'done' } : item,
  )

const advanceWaves = (rollout: Rollout, observations: Observations): Rollout => {
  const { waitEndsAt, strategy } = rollout
  const { now, silences } = observations
  const items = presentItemsOf(rollout, silences)
  if (items.some((item) => isChanging(item) || item.state === 'verifying')) return rollout
  // The waiting time protects the items that follow, so the last wave has none.
  if (items.some(isInWave) && items.some(isWaitingForTurn)) {
    if (waitEndsAt === null) return { ...rollout, waitEndsAt: now + strategy.waveWaitSeconds * 1000 }
    if (now < waitEndsAt) return rollout
  }
  return nextWave(endWave(rollout), observations)
}

/** A cancelled rollout stays open until the changes that it has started are complete. */
const finishCancelled = (rollout: Rollout, now: Time): Rollout =>
  rollout.items.some(isChanging)
    ? rollout
    : mapItems({ ...rollout, waitEndsAt: null, endedAt: now }, (item) => {
        if (isWaitingForTurn(item))
          return { ...item, state: 'skipped', message: createMessage('rollout.item.cancelled'), endedAt: now }
        if (!isInWave(item)) return item
        return item.faultAt === undefined
          ? { ...item, state: 'done', message: null }
          : { ...item, state: 'failed' }
      })

/** Each pass decides anew whether silent boxes hold the rollout. */
const withoutHold = (rollout: Rollout): Rollout =>
  goesOnByItself(rollout) && rollout.state !== 'postponed'
    ? { ...rollout, state: 'running', message: null }
    : rollout

/**
 * Decides what an approved rollout does next: it judges the changed items, stops at a failed one, counts the
 * waiting time, and marks the items of the next wave as `starting`.
 */
export const decideRollout = (before: Rollout, observations: Observations): Rollout => {
  const rollout = endIfNothingWaits(withHealthChecked(withoutHold(before), observations))
  if (rollout.state === 'cancelled') return finishCancelled(rollout, observations.now)
  if (rollout.state === 'stopped') return rollout
  const failed = rollout.items.find(isFailed)
  if (failed !== undefined) return endIfNothingWaits(stoppedAt(rollout, failed))
  return goesOnByItself(rollout) ? advanceWaves(rollout, observations) : rollout
}
