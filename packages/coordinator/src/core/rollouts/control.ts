import { createMessage, DroverError, formatMessage, type Message, type Time } from '@drover/protocol'
import { goesOnByItself, isWaitingForTurn, mapItems, type Rollout, type RolloutItem } from './rollout.ts'
import { hasPassedHealthy } from './health-gate.ts'

/** Who acts on a rollout, and when. */
export type Actor = { readonly by: string; readonly now: Time }

const markSkipped = (item: RolloutItem, message: Message, now: Time): RolloutItem => ({
  ...item,
  state: 'skipped',
  message,
  endedAt: now,
})

const assertOpen = ({ id, state }: Rollout): void => {
  if (state === 'planned')
    throw new DroverError(
      'resource.conflict',
      `rollout ${id} isn't approved: run drover rollout approve ${id}`,
    )
  if (state === 'done' || state === 'cancelled')
    throw new DroverError('resource.conflict', `rollout ${id} is ${state}: see drover rollout status ${id}`)
}

/** A rollout that has failed stays stopped, so that it keeps its reason. */
export const paused = (rollout: Rollout, { by }: Actor): Rollout => {
  assertOpen(rollout)
  if (!goesOnByItself(rollout)) return rollout
  return {
    ...rollout,
    state: 'paused',
    message: createMessage('rollout.paused', { id: rollout.id, who: by }),
  }
}

/** Takes items out of a rollout. A change that has already started goes on, but is no longer waited for. */
export const withoutItems = (rollout: Rollout, names: readonly string[], { by, now }: Actor): Rollout => {
  assertOpen(rollout)
  const { id, items } = rollout
  const named = new Set(names)
  const known = new Set(items.map(({ name }) => name))
  const unknown = names.find((name) => !known.has(name))
  if (unknown !== undefined)
    throw new DroverError(
      'request.invalid',
      `${unknown} isn't part of rollout ${id}: see drover rollout status ${id}`,
    )
  // A box that is done can still hold the rollout by its silence.
  const kept = ['unchanged', 'skipped', ...(rollout.awaitsBoxes === true ? [] : ['done'])]
  return mapItems(rollout, (item) =>
    named.has(item.name) && !kept.includes(item.state)
      ? markSkipped(item, createMessage('rollout.item.skipped', { who: by }), now)
      : item,
  )
}

const resumedItem = (item: RolloutItem): RolloutItem => {
  if (item.state === 'failed')
    return { ...item, state: 'starting', attempt: item.attempt + 1, message: null, endedAt: null }
  return item.state === 'starting' && item.run === null && item.attempt === 1
    ? { ...item, state: 'pending', attempt: 0, wave: null, isCanary: false, baseline: null, startedAt: null }
    : item
}

/**
 * Continues a rollout. Failed items get another attempt. Those that were chosen but haven't begun wait for
 * another wave, because the earlier waves may have developed a fault meanwhile.
 */
export const resumed = (rollout: Rollout): Rollout => {
  assertOpen(rollout)
  if (rollout.state !== 'paused' && rollout.state !== 'stopped') return rollout
  const waitEndsAt = rollout.state === 'stopped' ? null : rollout.waitEndsAt
  return mapItems({ ...rollout, state: 'running', message: null, waitEndsAt }, resumedItem)
}

export const cancelled = (rollout: Rollout, { by, now }: Actor): Rollout => {
  if (rollout.state === 'cancelled') return rollout
  if (rollout.state !== 'planned') assertOpen(rollout)
  const message = createMessage('rollout.cancelled', { id: rollout.id, who: by })
  const endedAt = rollout.state === 'planned' ? now : null
  return mapItems({ ...rollout, state: 'cancelled', message, endedAt }, (item) =>
    isWaitingForTurn(item) ? markSkipped(item, createMessage('rollout.item.cancelled'), now) : item,
  )
}

/** True for an item that its rollout may still start, or start again. */
export const mayStillStart = (item: RolloutItem): boolean =>
  isWaitingForTurn(item) || item.state === 'starting' || item.state === 'failed'

/** True if a rollout has gone well for all clusters that were online, or for most of all. */
export const hasComeThrough = (rollout: Rollout): boolean => {
  const passed = rollout.items.filter(hasPassedHealthy).length
  const left = rollout.postponedAt === null ? rollout.items.filter(isWaitingForTurn).length : 0
  return goesOnByItself(rollout) && passed > left
}

/**
 * Skips the clusters of a rollout that a newer rollout takes over. The older rollout is cancelled if it then
 * has nothing left to start. Its failed items stay failed, unless resuming it could start them again.
 */
export const replacedBy = (rollout: Rollout, newer: Pick<Rollout, 'id' | 'items'>, now: Time): Rollout => {
  const names = new Set(newer.items.map(({ name }) => name))
  const isTaken = (item: RolloutItem): boolean => names.has(item.name) && mayStillStart(item)
  if (rollout.state === 'cancelled' || !rollout.items.some(isTaken)) return rollout
  const other = newer.id
  const staysOpen =
    rollout.state === 'postponed' || rollout.items.some((item) => mayStillStart(item) && !isTaken(item))
  const rest = mapItems(rollout, (item) => {
    if (!isTaken(item)) return item
    if (item.state !== 'failed' || item.message === null)
      return markSkipped(item, createMessage('rollout.item.newer-rollout', { other }), now)
    const why = formatMessage(item.message)
    return staysOpen
      ? markSkipped(item, createMessage('rollout.item.failed-earlier', { other, why }), now)
      : item
  })
  const message = createMessage('rollout.replaced', { id: rollout.id, other })
  return staysOpen ? rest : { ...rest, state: 'cancelled', message }
}
