import type {
  CauseFix,
  ClusterConditionType,
  Condition,
  HealthResult,
  HostConditionType,
  Message,
} from '@drover/protocol'

/** The state of one condition, before it gets its text, time and mute. */
export type Verdict = Pick<Condition, 'status' | 'reason'> & {
  readonly subject?: string | undefined
  readonly evidence?: string | undefined
  /** The hosts that a cluster condition concerns. */
  readonly hosts?: readonly string[]
  /** The reason of the root cause, if this verdict is only an effect of another fault. */
  readonly causedBy?: string
  /** Replaces the reason's usual remedy. */
  readonly fix?: CauseFix
  /** The finding that it was derived from, which supplies its text. */
  readonly finding?: Message
}

export type HostVerdicts = Readonly<Record<HostConditionType, Verdict>>
export type ClusterVerdicts = Readonly<Record<ClusterConditionType, Verdict>>

type VerdictDetails = Omit<Verdict, 'status' | 'reason'>

export const failed = (reason: string, details?: VerdictDetails): Verdict => ({
  status: 'False',
  reason,
  ...details,
})
export const unknown = (reason: string, details?: VerdictDetails): Verdict => ({
  status: 'Unknown',
  reason,
  ...details,
})

export const PASSED: Verdict = { status: 'True', reason: 'AsExpected' }
export const NOT_APPLICABLE: Verdict = { status: 'True', reason: 'NotApplicable' }
export const CHECKING = unknown('Checking')
export const UNREACHABLE = failed('HostUnreachable')
export const RECONNECTING = unknown('Reconnecting')
/** It counts as an effect, because a finding names the host. */
export const AGENT_TOO_OLD = unknown('AgentTooOld', { causedBy: 'AgentTooOld' })
export const RUN_IN_PROGRESS = unknown('RunInProgress')

export const isTrue = ({ status }: Verdict): boolean => status === 'True'
export const isFalse = ({ status }: Verdict): boolean => status === 'False'

/** True for a fault that nothing else explains. */
export const isRootFault = (verdict: Verdict): boolean => isFalse(verdict) && verdict.causedBy === undefined

/** Returns the first False verdict, else the first Unknown one, else the first. */
export const worstOf = (...verdicts: readonly Verdict[]): Verdict =>
  verdicts.find(isFalse) ?? verdicts.find((one) => !isTrue(one)) ?? verdicts[0] ?? PASSED

/** Marks a verdict as an effect of another, unless it is True or already explained. */
export const asEffectOf = (verdict: Verdict, cause: Verdict | undefined): Verdict =>
  cause === undefined || isTrue(verdict) || verdict.causedBy !== undefined
    ? verdict
    : { ...verdict, causedBy: cause.causedBy ?? cause.reason }

/** Converts the result of a Drover agent's check. */
export const verdictOfResult = ({ status, reason, subject, evidence }: HealthResult): Verdict => {
  if (status === 'passed') return PASSED
  if (status === 'notApplicable')
    return evidence === undefined ? NOT_APPLICABLE : { ...NOT_APPLICABLE, evidence }
  if (reason === 'CheckPending') return CHECKING
  return status === 'failed'
    ? failed(reason ?? 'CheckFailed', { subject, evidence })
    : unknown(reason ?? 'Checking', { subject, evidence })
}

/** Applies a function to each verdict. */
export const mapVerdicts = <T extends string>(
  verdicts: Readonly<Record<T, Verdict>>,
  map: (verdict: Verdict, type: T) => Verdict,
): Readonly<Record<T, Verdict>> => {
  const mapped: Record<T, Verdict> = { ...verdicts }
  for (const type in verdicts) mapped[type] = map(verdicts[type], type)
  return mapped
}
