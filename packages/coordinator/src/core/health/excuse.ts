import type { Condition, HostConditionType } from '@drover/protocol'
import type { ConditionHistory, ConditionRecord } from './history.ts'
import type { ConditionInput, MemberInput } from './input.ts'
import {
  type HostVerdicts,
  isFalse,
  isRootFault,
  isTrue,
  mapVerdicts,
  RUN_IN_PROGRESS,
  unknown,
  type Verdict,
} from './verdict.ts'

/** A run excuses a fault outside the hosts that it is working on for at most this long. */
const MAX_EXCUSE_MS = 5 * 60_000
/** After a fault is fixed, its effects get this long to end before they count as faults of their own. */
const RECOVERY_MS = 60_000

/**
 * The reasons that look the same whether a run or a fault has stopped k3s. A crash is always reported with a
 * reason that isn't listed here.
 */
const DELIBERATE_REASONS: ReadonlySet<string> = new Set([
  'K3sStopped',
  'K3sNotInstalled',
  'K3sUninstalled',
  'K3sDisabled',
  'K3sStarting',
  'K3sFrozen',
  'MemberRemoved',
])

/** The conditions that no restart of k3s affects. */
const OF_THE_MACHINE: ReadonlySet<HostConditionType> = new Set([
  'Reachable',
  'DiskAvailable',
  'InodesAvailable',
  'MemoryAvailable',
  'ClockSynchronized',
  'CertificatesValid',
])

/** The conditions that depend on other hosts, and so follow any change with a delay. */
const SHARED_CONDITIONS: ReadonlySet<string> = new Set<Condition['type']>([
  'APIServerAvailable',
  'EtcdMemberHealthy',
  'EndpointReachable',
  'NodeReady',
  'PodNetworkReachable',
  'DNSReachable',
  'APIAcceptsWrites',
  'PodsAdmitted',
  'PodNetworkAvailable',
  'ComponentsAvailable',
  'AddonsAvailable',
  'VolumesHealthy',
  'WorkloadsAvailable',
])

/**
 * True for a fault that a run doesn't excuse: the fault existed before the run, or has been excused for too
 * long. During a reboot, the reboot's own time limit applies instead of MAX_EXCUSE_MS.
 */
const isStanding = (record: ConditionRecord | undefined, { now, isRebooting }: ConditionInput): boolean => {
  if (record === undefined) return false
  if (record.reason === RUN_IN_PROGRESS.reason)
    return isRebooting !== true && now - record.since >= MAX_EXCUSE_MS
  return record.status === 'False' && !record.isEffect
}

/** Changes a fault to Unknown if a run's work on another host may be causing it. */
export const excuseSideEffects = <T extends string>(
  verdicts: Readonly<Record<T, Verdict>>,
  history: ConditionHistory | undefined,
  input: ConditionInput,
): Readonly<Record<T, Verdict>> =>
  input.isChanging
    ? mapVerdicts(verdicts, (verdict, type) =>
        isFalse(verdict) && SHARED_CONDITIONS.has(type) && !isStanding(history?.[type], input)
          ? RUN_IN_PROGRESS
          : verdict,
      )
    : verdicts

const isK3sExcused = ({ reason }: Verdict, member: MemberInput, input: ConditionInput): boolean => {
  const mayBeWaiting = reason === 'WaitingForPeers' || reason === 'ServerUnreachable'
  return input.isChangingAllHosts || mayBeWaiting || (member.isChanging && DELIBERATE_REASONS.has(reason))
}

/** A k3s that starts keeps a slow disk busy with its images. */
const isUnaffectedByRuns = ({ reason }: Verdict, type: HostConditionType): boolean =>
  OF_THE_MACHINE.has(type) && reason !== 'DiskSlow'

/** Changes a fault to Unknown if a run causes it on purpose on this host. A crash of k3s is never excused. */
export const excuseOwnChange = (
  host: HostVerdicts,
  member: MemberInput,
  input: ConditionInput,
): HostVerdicts => {
  if (!isTrue(host.Reachable) || !(member.isChanging || input.isChanging)) return host
  return mapVerdicts(host, (verdict, type) => {
    if (isTrue(verdict) || isUnaffectedByRuns(verdict, type)) return verdict
    // No run continues until a person has removed what keeps the host from moving.
    if (verdict.finding?.code === 'finding.move-refused') return verdict
    const isExcused = type === 'K3sRunning' ? isK3sExcused(verdict, member, input) : member.isChanging
    return isExcused ? RUN_IN_PROGRESS : verdict
  })
}

/** Changes a fault to Unknown if it was the effect of another fault a moment ago, and may still be recovering. */
export const excuseRecovery = <T extends string>(
  verdicts: Readonly<Record<T, Verdict>>,
  history: ConditionHistory | undefined,
  now: number,
): Readonly<Record<T, Verdict>> =>
  mapVerdicts(verdicts, (verdict, type) =>
    isRootFault(verdict) &&
    SHARED_CONDITIONS.has(type) &&
    now - (history?.[type]?.effectAt ?? -Infinity) < RECOVERY_MS
      ? unknown('Recovering', { evidence: verdict.evidence })
      : verdict,
  )
