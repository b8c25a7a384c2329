import type { Condition, HostId, Time } from '@drover/protocol'
import { isTrue, type Verdict } from './verdict.ts'

/** A condition as it was last evaluated, and since when it has been so. */
export type ConditionRecord = Pick<Condition, 'status' | 'reason'> & {
  readonly isEffect: boolean
  readonly since: Time
  /** When the condition was last the effect of another fault. Null if the condition has been True since. */
  readonly effectAt: Time | null
}

/** The records of one host or cluster, by condition type. */
export type ConditionHistory = Readonly<Record<string, ConditionRecord>>

export type ConditionHistories = {
  readonly cluster: ConditionHistory
  readonly hosts: ReadonlyMap<HostId, ConditionHistory>
}

export const EMPTY_HISTORIES: ConditionHistories = { cluster: {}, hosts: new Map() }

/** These causes aren't faults, so their effects need no time to recover. */
const HARMLESS_REASONS: ReadonlySet<string> = new Set([
  'Reconnecting',
  'Rebooting',
  'PoweredOff',
  'Checking',
  'RunInProgress',
  'AgentTooOld',
])

const isEffectOfFault = ({ causedBy }: Verdict): boolean =>
  causedBy !== undefined && !HARMLESS_REASONS.has(causedBy)

const isUnchanged = (record: ConditionRecord, { status, reason, causedBy }: Verdict): boolean =>
  record.status === status && record.reason === reason && record.isEffect === (causedBy !== undefined)

const effectTimeOf = (verdict: Verdict, before: ConditionRecord | undefined, now: number): number | null => {
  if (isTrue(verdict)) return null
  return isEffectOfFault(verdict) ? now : (before?.effectAt ?? null)
}

/** Returns the history of a host's or cluster's conditions after these verdicts. */
export const recordVerdicts = (
  before: ConditionHistory | undefined,
  verdicts: Readonly<Record<string, Verdict>>,
  now: number,
): ConditionHistory => {
  let history = before ?? {}
  for (const [type, verdict] of Object.entries(verdicts)) {
    const record = history[type]
    const isSame = record !== undefined && isUnchanged(record, verdict)
    if (isSame && !isEffectOfFault(verdict)) continue
    const { status, reason, causedBy } = verdict
    const since = isSame ? record.since : now
    const effectAt = effectTimeOf(verdict, record, now)
    history = { ...history, [type]: { status, reason, isEffect: causedBy !== undefined, since, effectAt } }
  }
  return history
}
