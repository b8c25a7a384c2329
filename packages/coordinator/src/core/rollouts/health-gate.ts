import { createMessage, type Time } from '@drover/protocol'
import { type ApplicationProblem, nameOfProblem, REPORT_INCOMPLETE } from '@drover/protocol/health'
import { isFalse, isRootFault, type Verdict } from '../health/verdict.ts'
import type { Rollout, RolloutItem } from './rollout.ts'

/** A health condition that isn't True, or one workload or volume that is broken. */
export type Fault = Verdict & {
  readonly type: string
  readonly host: string | null
  readonly text: string
  /** The baseline's key of a worse fault, from which this one is an improvement. */
  readonly worseKey?: string
}

/** How long a changed item's health may stay unknown before the item fails. */
export const UNKNOWN_LIMIT_MS = 600_000

/**
 * Faults with these reasons clear on their own, or may hide new ones. Having such a fault before the change
 * therefore doesn't excuse a fault after it.
 */
const TRANSIENT_REASONS: ReadonlySet<string> = new Set([
  'RunInProgress',
  'Recovering',
  'Reconnecting',
  REPORT_INCOMPLETE,
])

const conditionNameOf = ({ type, host }: Fault): string => (host === null ? type : `${type} on ${host}`)

const reasonKeyOf = (fault: Fault): string => `${conditionNameOf(fault)}: ${fault.reason}`

const APPLICATION_REASON = 'ApplicationDown'

/**
 * Each workload and volume is a fault of its own, so that one that is broken doesn't excuse the others. Nor
 * do a workload's missing pods excuse the loss of its last one.
 */
export const faultOfProblem = (problem: ApplicationProblem, text: string): Fault => {
  const fault: Fault = {
    type: nameOfProblem(problem),
    host: null,
    status: problem.isLasting ? 'False' : 'Unknown',
    reason: APPLICATION_REASON,
    text,
  }
  return problem.reason === 'TooFewPodsReady'
    ? { ...fault, type: `most pods of ${fault.type}`, worseKey: reasonKeyOf(fault) }
    : fault
}

export const isApplicationFault = ({ reason }: Fault): boolean => reason === APPLICATION_REASON

/** True for a workload that may be starting, or broken. That is known within five minutes. */
export const isUndecidedWorkload = (fault: Fault): boolean => isApplicationFault(fault) && !isFalse(fault)

const keyOf = (fault: Fault): string =>
  isFalse(fault) && !isApplicationFault(fault) ? conditionNameOf(fault) : reasonKeyOf(fault)

/** Returns the condition, workload or volume of a baseline's key. Null if that was only Unknown. */
export const brokenPartOf = (key: string): string | null => {
  const [name = '', reason = APPLICATION_REASON] = key.split(': ')
  return reason === APPLICATION_REASON ? name : null
}

/** Returns what to remember of the faults that an item has before its change. */
export const baselineOf = (faults: readonly Fault[]): readonly string[] =>
  faults.filter(({ reason }) => !TRANSIENT_REASONS.has(reason)).map((fault) => keyOf(fault))

/** True if no condition was False. Their keys have no reason, unlike those of a broken application. */
export const isHealthyBaseline = (baseline: readonly string[] | null): boolean =>
  (baseline ?? []).every((key) => key.includes(': '))

/** True for an item that has shown that the change works. One that was unhealthy before may hide a fault. */
export const hasPassedHealthy = ({ state, baseline }: RolloutItem): boolean =>
  state === 'done' && isHealthyBaseline(baseline)

/**
 * True if a change has failed on an item, or is undecided. A cancelled rollout's canary is `done` without a
 * verdict.
 */
export const hasNotPassed = ({ state, wave, items }: Rollout, item: RolloutItem): boolean => {
  // A person has gone on without this box, and the revision has worked elsewhere.
  if (item.state === 'skipped' && items.some(hasPassedHealthy)) return false
  if (item.state === 'failed' || item.faultAt !== undefined) return true
  if (item.state === 'done') return item.isCanary && state === 'cancelled' && item.wave === wave
  // An item that hasn't had its turn has its baseline from an earlier rollout of the revision.
  return item.attempt === 0 || item.isCanary
}

export const findRootFault = (faults: readonly Fault[]): Fault | undefined => faults.find(isRootFault)

/**
 * Returns the faults that the item didn't have before its change, root causes first. A condition that was
 * already Unknown for the same reason isn't new. A new fault that is attributed to an old cause still counts,
 * because any host that is down gets blamed for many other faults.
 */
const newFaultsOf = ({ baseline }: RolloutItem, faults: readonly Fault[]): readonly Fault[] => {
  const isNew = (fault: Fault): boolean =>
    !(baseline ?? []).some((key) =>
      [reasonKeyOf(fault), conditionNameOf(fault), fault.worseKey].includes(key),
    )
  const causes = faults.filter(({ causedBy }) => causedBy === undefined)
  const hasOldCause = ({ causedBy, host }: Fault): boolean => {
    const own = causes.filter(({ reason }) => reason === causedBy)
    return own.length > 0 && own.every((cause) => !isNew(cause) && (host === null || cause.host !== host))
  }
  const effects = faults.filter((fault) => isFalse(fault) && hasOldCause(fault))
  return [...causes, ...effects].filter(isNew)
}

const markUnhealthy = (item: RolloutItem, { text }: Fault): RolloutItem => ({
  ...item,
  state: 'failed',
  message: createMessage('rollout.item.unhealthy', { why: text }),
})

/**
 * Judges a changed item of the current wave. The item is `watching` while it has no new fault, and
 * `verifying` while a condition is unknown or its box is settling. `since` is when the coordinator could
 * first have learned about the item's health.
 */
export const checkChangedItem = (
  item: RolloutItem,
  faults: readonly Fault[],
  { now, since, isSettling }: { readonly now: Time; readonly since: Time; readonly isSettling: boolean },
): RolloutItem => {
  const fresh = newFaultsOf(item, faults)
  const fault = fresh.find(isFalse)
  const unknown = fresh[0]
  if (fault !== undefined && !isSettling) return markUnhealthy(item, fault)
  if (unknown === undefined) return { ...item, state: 'watching', message: null }
  if (isSettling || now - since < UNKNOWN_LIMIT_MS) {
    const message = createMessage('rollout.item.checking', { condition: conditionNameOf(unknown) })
    return { ...item, state: 'verifying', message }
  }
  const seconds = Math.round((now - (item.endedAt ?? since)) / 1000)
  const message = createMessage('rollout.item.unverified', { seconds, why: unknown.text })
  return { ...item, state: 'failed', message }
}

/** Judges an item of an earlier wave. A host that has gone offline long after the change is excused. */
export const checkEarlierItem = (item: RolloutItem, faults: readonly Fault[]): RolloutItem => {
  const offline = new Set(faults.flatMap(({ type, host }) => (type === 'Reachable' ? [host] : [])))
  const fault = newFaultsOf(item, faults).find((one) => isFalse(one) && !offline.has(one.host))
  return fault === undefined ? item : markUnhealthy(item, fault)
}

/** Longer than a box takes to shut down. */
export const CONFIRM_FAULT_MS = 120_000

/**
 * A box that shuts down reports faults just before it disconnects. It therefore fails only if it has stayed
 * connected for a while after a fault, whether or not that fault has lasted.
 */
export const withFaultConfirmed = (
  before: RolloutItem,
  { faultAt: _faultAt, ...checked }: RolloutItem,
  { now, connectedAt }: { readonly now: Time; readonly connectedAt: Time | null },
): RolloutItem => {
  const { faultAt, ...item } = before
  if (faultAt !== undefined && (connectedAt ?? Infinity) <= faultAt)
    return now - faultAt < CONFIRM_FAULT_MS ? before : { ...item, state: 'failed' }
  return checked.state === 'failed' ? { ...checked, state: 'verifying', faultAt: now } : checked
}
