import { createMessage, formatMessage, type Time } from '@drover/protocol'
import { chooseWave, namedCanariesOf } from './choose-wave.ts'
import { baselineOf, checkChangedItem, checkEarlierItem, type Fault, findRootFault } from './health-gate.ts'
import { endIfNothingWaits } from './patch-rollout.ts'
import {
  isChanging,
  type ItemProgress,
  isWaitingForTurn,
  mapItems,
  type Obstacle,
  type Rollout,
  type RolloutItem,
} from './rollout.ts'

export type ItemHealth = {
  readonly faults: readonly Fault[]
  /** The item has only just connected, so its faults may still clear on their own. */
  readonly hasJustConnected: boolean
  /** None of the item's servers is reachable, so its health is unknown. */
  readonly isOffline?: boolean
}

export type Observations = {
  readonly now: Time
  /** When this coordinator started. */
  readonly startedAt: Time
  /** The health of the items that `itemsToObserve` returned, by name. */
  readonly health: ReadonlyMap<string, ItemHealth>
}

/** How long a postponed item waits before its next turn. */
const POSTPONE_MS = 60_000

const isInWave = ({ state }: RolloutItem): boolean => state === 'verifying' || state === 'watching'
const isReady = ({ state, message }: RolloutItem): boolean => state === 'pending' && message === null
const isFailed = ({ state }: RolloutItem): boolean => state === 'failed'
const isActive = ({ state }: Rollout): boolean => state === 'running' || state === 'postponed'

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

/** Returns the items whose health `decideRollout` needs now. Between two waves, that is nearly all of them. */
export const itemsToObserve = (rollout: Rollout, now: Time): readonly RolloutItem[] => {
  const { items, waitEndsAt, postponedAt } = rollout
  const isBetweenWaves =
    isActive(rollout) &&
    items.some(isReady) &&
    !items.some((item) => isChanging(item) || item.state === 'verifying') &&
    (!items.some(isInWave) || now >= (waitEndsAt ?? Infinity))
  // Ignore the items that finished before the rollout was postponed. A postponed cluster may return weeks
  // later, when the faults of those items say nothing about the change.
  const isWatched = (item: RolloutItem): boolean =>
    item.state === 'done' && (item.endedAt ?? 0) > (postponedAt ?? -1)
  return items.filter((item) => isInWave(item) || (isBetweenWaves && (isReady(item) || isWatched(item))))
}

const withHealthChecked = (rollout: Rollout, { now, startedAt, health }: Observations): Rollout =>
  mapItems(rollout, (item) => {
    const { faults, isOffline = false } = health.get(item.name) ?? {}
    if (faults === undefined) return item
    if (item.state === 'done') return isOffline ? item : checkEarlierItem(item, faults)
    const since = Math.max(startedAt, item.endedAt ?? 0, rollout.waitEndsAt ?? 0)
    return isInWave(item) ? checkChangedItem(item, faults, { now, since }) : item
  })

const stoppedAt = (rollout: Rollout, { name, message }: RolloutItem): Rollout => {
  const why = message === null ? '' : formatMessage(message)
  return {
    ...rollout,
    state: 'stopped',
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

const startWave = (rollout: Rollout, { now, health }: Observations): Rollout => {
  const candidates = rollout.items.filter(isReady).flatMap((item) => {
    const found = health.get(item.name)
    if (found === undefined || (found.hasJustConnected && found.faults.length > 0)) return []
    return [{ item, isHealthy: findRootFault(found.faults) === undefined }]
  })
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
          baseline: baselineOf(health.get(item.name)?.faults ?? []),
          startedAt: item.startedAt ?? now,
          endedAt: null,
        }
      : item,
  )
}

const nextWave = (rollout: Rollout, observations: Observations): Rollout => {
  const { now } = observations
  const canary = findPostponedCanary(rollout)
  if (canary !== undefined) return stoppedAt(rollout, canary)
  if (rollout.items.some(({ state }) => state === 'pending')) return startWave(rollout, observations)
  return rollout.items.some(isWaitingForTurn)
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
  const { items, waitEndsAt, strategy } = rollout
  const { now } = observations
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
        return isInWave(item) ? { ...item, state: 'done', message: null } : item
      })

/**
 * Decides what an approved rollout does next: it judges the changed items, stops at a failed one, counts the
 * waiting time, and marks the items of the next wave as `starting`.
 */
export const decideRollout = (before: Rollout, observations: Observations): Rollout => {
  const rollout = endIfNothingWaits(withHealthChecked(before, observations))
  if (rollout.state === 'cancelled') return finishCancelled(rollout, observations.now)
  if (rollout.state === 'stopped') return rollout
  const failed = rollout.items.find(isFailed)
  if (failed !== undefined) return endIfNothingWaits(stoppedAt(rollout, failed))
  return isActive(rollout) ? advanceWaves(rollout, observations) : rollout
}
