import { type ClusterSpec, HOUR_MS, nextCronTime, parseCron, type Time, wallClockOf } from '@drover/protocol'
import { formatSize } from '@drover/protocol/summary'
import type { Claim, Volume } from '@drover/protocol/volumes'
import { groupIntoSets, type SetMembership } from '../../core/volumes/backup-sets.ts'
import { findWeakness, type Weakness } from '../../core/volumes/consistency.ts'
import { dueTimeOf } from '../../core/volumes/history.ts'
import { backupBeforeLoss } from '../../core/volumes/shrinking.ts'
import { type ClaimPolicy, claimPolicyOf } from '../../core/volumes/claim-policy.ts'
import { type ClaimSchedule, nextBackupOf, nextRegularTimeOf } from '../../core/volumes/claim-schedule.ts'
import {
  type ClaimRule,
  claimRuleOf,
  exclusionOf,
  volumePolicyOf,
  whyNotCovered,
} from '../../core/volumes/policy.ts'
import { isDeclaredOff } from '../../fleet/state/declared-off.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostOfNode } from '../../fleet/state/host-name.ts'
import { type ClusterVolumes, spentBudgetsOf, type VolumeBackup, volumeStatesOf } from './volume-state.ts'
import { latenessOf } from '../../fleet/state/absences.ts'
import { createClaimHolds } from './claim-holds.ts'

/** A claim that exists or has backups. `host` is the member that has its folder. */
export type VolumeStatus = Pick<Volume, 'name' | 'state' | 'reason' | 'mode'> & {
  readonly claim: Claim | undefined
  readonly host: HostRow | undefined
  /** The complete backups, newest first. `history` also has the incomplete ones. */
  readonly backups: readonly VolumeBackup[]
  readonly history: readonly VolumeBackup[]
  /** The full backup that a restore takes, while the newer ones are far smaller and nobody has accepted that. */
  readonly lastFull: VolumeBackup | undefined
  /** Why the claim's folder is gone, also if the spec doesn't back it up. */
  readonly loss: string | null
  /** When its next backup is due, or null if it gets none. */
  readonly dueAt: Time | null
  /** The claims that are backed up with it, itself included. Absent if it gets no scheduled backups. */
  readonly set?: readonly string[]
  /** Its entry in the spec, with what it takes over from its set. */
  readonly rule?: ClaimRule | undefined
  /** Why its application may not restore from its newest backup. */
  readonly weakness?: Weakness | null
  /** What must end before its next backup. */
  readonly hold?: string | undefined
  /** Its backup is so late that it should alert. */
  readonly isOverdue?: boolean
  /** The disk whose daily budget delays its next backup. */
  readonly spentDisk?: string | null
}

/**
 * How late a backup may be before it counts as overdue. This allows for a run that delays backups, and for
 * other claims that are backed up first.
 */
const overdueMsOf = ({ schedule }: ClaimPolicy): number => (schedule === undefined ? 2 : 1) * HOUR_MS

/** Returns the next time of a claim's own schedule, or of that of all volumes. */
export const nextBackupTimeOf = (spec: ClusterSpec, after: Time, own?: string): Time | null => {
  const { schedule, timeZone } = volumePolicyOf(spec)
  const cron = parseCron(own ?? schedule)
  const clock = wallClockOf(timeZone)
  return cron && clock && nextCronTime(cron, clock, after)
}

/** The conversion of time zones is slow, and the status is computed often. */
const knownTimesOf = memoizeByIdentity((_spec: ClusterSpec) =>
  memoizeByIdentity((_backup: VolumeBackup) => new Map<string | undefined, Time | null>()),
)

export const claimScheduleOf = (
  spec: ClusterSpec,
  { schedule }: Pick<ClaimPolicy, 'schedule'>,
): ClaimSchedule<VolumeBackup> => ({
  schedule,
  nextTimeAfter: (backup, own) => {
    const known = knownTimesOf(spec)(backup)
    return known.getOrInsertComputed(own, () => nextBackupTimeOf(spec, backup.at, own))
  },
})

/** Returns the member that has a claim's folder. */
export const hostOfClaim = (
  state: FleetState,
  cluster: ClusterRow,
  claim: Claim | undefined,
): HostRow | undefined => hostOfNode(state, cluster, claim?.volume?.local?.node)

/** Returns the member that has a claim's folder, or on which a pod has mounted it. */
export const hostWithFilesOf = (
  state: FleetState,
  cluster: ClusterRow,
  claim: Claim | undefined,
): HostRow | undefined =>
  hostOfNode(state, cluster, (claim?.volume?.local ?? claim?.volume?.mount?.pod)?.node)

type ClaimHistory = Pick<VolumeStatus, 'name' | 'host' | 'backups' | 'history' | 'lastFull'> & {
  readonly claim: Claim
  readonly isHostOff: boolean
}
type Verdict = Pick<VolumeStatus, 'state' | 'reason'>

/**
 * Returns why a volume counts as lost, or null. A lost volume gets no scheduled backups, because an empty
 * backup would become its newest backup.
 */
const lossOf = (
  { missingFolders }: ClusterVolumes,
  { claim: { volume }, host, isHostOff, backups: [newest] }: ClaimHistory,
): string | null => {
  if (volume === null || volume.local === null) return null
  if (host === undefined) return `its host ${volume.local.node} has left the cluster`
  if (isHostOff) return `${host.name} is declared off`
  if (missingFolders.has(volume.name)) return `${host.name} doesn't have its folder`
  if (newest?.volume === volume.name)
    return newest.host === host.id ? null : `${host.name} was replaced by another machine`
  return volume.restore === 'incomplete' ? "the dump of its restore hasn't been loaded" : null
}

const whyPending = ({ volume, isDeleting }: Claim): string | null => {
  if (volume === null) return 'it has no volume until a pod uses it'
  if (volume.mount?.pod === null) return 'no running pod has it mounted'
  return isDeleting ? "it is being deleted, so it isn't backed up" : null
}

/** Returns null for a claim that is backed up on schedule. */
const whyUnscheduled = (
  { spec }: ClusterRow,
  { claim, backups }: ClaimHistory,
  loss: string | null,
): Verdict | null => {
  const obstacle = whyNotCovered(spec, claim)
  const exclusion = exclusionOf(spec, claim)
  if (obstacle !== null && exclusion === null) return { state: 'not-covered', reason: obstacle }
  if (loss !== null && (exclusion === null || backups.length > 0)) return { state: 'lost', reason: loss }
  if (exclusion !== null) return { state: 'excluded', reason: exclusion }
  const reason = whyPending(claim)
  return reason === null ? null : { state: 'pending', reason }
}

/** A restored volume counts as saved, because the backup that filled it is still there. */
export const isSaved = ({
  claim: { uid, volume },
  backups: [newest],
}: Pick<ClaimHistory, 'claim' | 'backups'>): boolean =>
  newest !== undefined &&
  (newest.claimUid === uid || newest.volume === volume?.name || volume?.restore === 'complete')

const backupsOf = ({ backups: all, incomplete }: ClusterVolumes, name: string) => {
  const history = all?.get(name) ?? []
  const isComplete = ({ snapshot }: VolumeBackup): boolean => !incomplete.has(snapshot)
  return { history, backups: history.filter(isComplete), lastFull: backupBeforeLoss(history, incomplete) }
}

export const describeShrinking = ({
  history,
  lastFull,
}: Pick<ClaimHistory, 'history' | 'lastFull'>): string => {
  const bytes = history[0]?.bytes ?? 0
  const now = bytes === 0 ? 'it is empty' : `it has only ${formatSize(bytes)}`
  return `${now}, and had ${formatSize(lastFull?.bytes ?? 0)} in backup ${lastFull?.snapshot.slice(0, 8) ?? ''}`
}

const verdictOf = (
  { failures }: ClusterVolumes,
  subject: ClaimHistory,
  { isOverdue, hold, weakness }: Pick<VolumeStatus, 'isOverdue' | 'hold' | 'weakness'>,
): Verdict => {
  const failure = failures.get(subject.name)
  if (failure !== undefined) return { state: 'failed', reason: failure.message }
  const cause = hold === undefined ? '' : `, and waits until ${hold}`
  if (isOverdue === true) return { state: 'failed', reason: `its scheduled backup is overdue${cause}` }
  if (subject.lastFull !== undefined) return { state: 'shrunk', reason: describeShrinking(subject) }
  if (!isSaved(subject)) return { state: 'pending', reason: 'it awaits its first backup' }
  return weakness ? { state: 'unreliable', reason: weakness.why } : { state: 'saved', reason: null }
}

type Reading = {
  readonly state: FleetState
  readonly cluster: ClusterRow
  readonly volumes: ClusterVolumes
  readonly now: Time
}

type Scheduled = ClaimHistory & { readonly state?: never; readonly filesHost: HostRow | undefined }

/** Returns the whole status of a claim that gets no scheduled backups. */
const classify = ({ state, cluster, volumes }: Reading, name: string): VolumeStatus | Scheduled => {
  const claim = volumes.claims?.get(name)
  const host = hostOfClaim(state, cluster, claim)
  const known = { name, claim, host, ...backupsOf(volumes, name) }
  const common = { ...known, mode: null, dueAt: null, loss: null }
  if (volumes.claims === null)
    return { ...common, state: 'pending', reason: "the cluster hasn't reported its claims" }
  if (claim === undefined) return { ...common, state: 'deleted', reason: 'the claim no longer exists' }
  const subject = { ...known, claim, isHostOff: isDeclaredOff(state, cluster, host) }
  const loss = lossOf(volumes, subject)
  const unscheduled = whyUnscheduled(cluster, subject, loss)
  return unscheduled === null
    ? { ...subject, filesHost: hostWithFilesOf(state, cluster, claim) }
    : { ...common, ...unscheduled, loss, rule: claimRuleOf(cluster.spec, claim.template) }
}

/** A move or a restore gives the claim another volume, but no better backup. */
const weaknessOf = ({ claim, backups: [newest] }: ClaimHistory, { mode }: ClaimRule): Weakness | null =>
  newest === undefined
    ? null
    : findWeakness(newest, {
        isShared: claim.volume?.mount?.isShared === true,
        hasOwnMode: mode !== undefined,
      })

const scheduledStatusOf = (
  { state, cluster, volumes, now }: Reading,
  subject: Scheduled,
  { claims: set, rule, hold }: SetMembership & Pick<VolumeStatus, 'hold'>,
): VolumeStatus => {
  const { claim, history } = subject
  const policy = claimPolicyOf(cluster.spec, { ...claim, rule }, history[0])
  const { mode } = policy
  const claimSchedule = claimScheduleOf(cluster.spec, policy)
  const totals = { spent: spentBudgetsOf(state), claims: volumes.backups?.size ?? 1 }
  const { at, spentDisk } = nextBackupOf(history, claimSchedule, totals)
  const schedule = { mode, now, volume: claim.volume?.name ?? '', incomplete: volumes.incomplete }
  const dueAt = dueTimeOf(history, { ...schedule, nextTimeAfter: () => at })
  // In a fleet that is too large for all frequent backups, only the schedule of all volumes must be met.
  const excusedUntil = Math.min(volumes.crowdedOutAt, nextRegularTimeOf(history, claimSchedule))
  const lateSince = Math.max(dueAt ?? now, excusedUntil)
  const isOverdue = latenessOf(state, cluster, { dueAt: lateSince, now }) > overdueMsOf(policy)
  const seen = { isOverdue, hold, weakness: policy.isWatched ? weaknessOf(subject, rule) : null }
  const verdict = verdictOf(volumes, subject, seen)
  return { ...subject, ...seen, ...verdict, loss: null, set, rule, mode, dueAt, spentDisk }
}

/** Lists a cluster's claims, and the deleted ones that have backups, by name. */
export const volumeStatusesOf = (
  state: FleetState,
  cluster: ClusterRow,
  now: Time,
): readonly VolumeStatus[] => {
  const volumes = volumeStatesOf(state).get(cluster.uid)
  if (volumes === undefined) return []
  const reading = { state, cluster, volumes, now }
  const names = new Set([...(volumes.claims?.keys() ?? []), ...(volumes.backups?.keys() ?? [])])
  const all = [...names].toSorted().map((name) => classify(reading, name))
  const scheduled = all.filter((one): one is Scheduled => one.state === undefined)
  const sets = groupIntoSets(
    cluster.spec,
    scheduled.map(({ name, claim, history: [newest], filesHost: host }) => {
      return { name, claim, newest, host: host?.id ?? null }
    }),
  )
  const holdOf = createClaimHolds(state, cluster)
  return all.map((one) => {
    if (one.state !== undefined) return one
    const { claims, rule } = sets.get(one.name) ?? { claims: [one.name], rule: {} }
    const hold = holdOf({ claims, mode: rule.mode, host: one.filesHost })
    return scheduledStatusOf(reading, one, { claims, rule, hold })
  })
}

/**
 * Returns the newest backup of an earlier claim with this name, unless the claim was restored since. A
 * StatefulSet replaces a deleted claim with an empty one at once.
 */
export const earlierBackupOf = ({ claim, backups }: VolumeStatus): VolumeBackup | undefined => {
  const isRestored =
    claim === undefined ? backups[0]?.isRestoredVolume : (claim.volume?.restore ?? null) !== null
  const uid = claim?.uid ?? backups[0]?.claimUid
  return isRestored === true
    ? undefined
    : backups.find(({ claimUid, volume }) => claimUid !== uid && volume !== claim?.volume?.name)
}
