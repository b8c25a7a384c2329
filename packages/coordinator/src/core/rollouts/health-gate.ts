import { createMessage, type Time } from '@drover/protocol'
import type { RolloutItem } from './rollout.ts'

/** A health condition that isn't True. */
export type Fault = {
  readonly type: string
  readonly host: string | null
  readonly status: 'False' | 'Unknown'
  readonly reason: string
  /** Set if another fault explains it. */
  readonly isEffect: boolean
  readonly text: string
}

/** How long a changed item's health may stay unknown before the item fails. */
export const UNKNOWN_LIMIT_MS = 600_000

/** These pass by themselves, so having had one before the change excuses nothing afterwards. */
const TRANSIENT_REASONS: ReadonlySet<string> = new Set(['RunInProgress', 'Recovering', 'Reconnecting'])

export const conditionNameOf = ({ type, host }: Fault): string =>
  host === null ? type : `${type} on ${host}`

const reasonKeyOf = (fault: Fault): string => `${conditionNameOf(fault)}: ${fault.reason}`

const keyOf = (fault: Fault): string =>
  fault.status === 'False' ? conditionNameOf(fault) : reasonKeyOf(fault)

/** Returns what to remember of the faults that an item has before its change. */
export const baselineOf = (faults: readonly Fault[]): readonly string[] =>
  faults.filter(({ reason }) => !TRANSIENT_REASONS.has(reason)).map((fault) => keyOf(fault))

export const findRootFault = (faults: readonly Fault[]): Fault | undefined =>
  faults.find(({ status, isEffect }) => status === 'False' && !isEffect)

/**
 * Returns the faults that the item didn't have before its change. One that was Unknown for the same reason
 * isn't new.
 */
const newFaultsOf = ({ baseline }: RolloutItem, faults: readonly Fault[]): readonly Fault[] =>
  faults.filter(
    (fault) =>
      !fault.isEffect && ![reasonKeyOf(fault), conditionNameOf(fault)].some((key) => baseline?.includes(key)),
  )

const unhealthy = (item: RolloutItem, { text }: Fault): RolloutItem => ({
  ...item,
  state: 'failed',
  message: createMessage('rollout.item.unhealthy', { why: text }),
})

/**
 * Judges a changed item of the current wave. It is `watching` while it has no new fault, and `verifying`
 * while some condition is unknown. `since` is when the coordinator could first have learned about its
 * health.
 */
export const checkChangedItem = (
  item: RolloutItem,
  faults: readonly Fault[],
  { now, since }: { readonly now: Time; readonly since: Time },
): RolloutItem => {
  const fresh = newFaultsOf(item, faults)
  const [fault, unknown] = [findRootFault(fresh), fresh[0]]
  if (fault !== undefined) return unhealthy(item, fault)
  if (unknown === undefined) return { ...item, state: 'watching', message: null }
  if (now - since < UNKNOWN_LIMIT_MS) {
    const message = createMessage('rollout.item.checking', { condition: conditionNameOf(unknown) })
    return { ...item, state: 'verifying', message }
  }
  const seconds = Math.round((now - (item.endedAt ?? since)) / 1000)
  const message = createMessage('rollout.item.unverified', { seconds, why: unknown.text })
  return { ...item, state: 'failed', message }
}

/** Judges an item of an earlier wave. Going offline long after its change isn't held against it. */
export const checkEarlierItem = (item: RolloutItem, faults: readonly Fault[]): RolloutItem => {
  const isOffline = faults.some(({ type }) => type === 'Reachable')
  const fault = isOffline ? undefined : findRootFault(newFaultsOf(item, faults))
  return fault === undefined ? item : unhealthy(item, fault)
}
