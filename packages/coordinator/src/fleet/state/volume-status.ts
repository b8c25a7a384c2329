import { type ClusterSpec, nextCronTime, parseCron, type Time, wallClockOf } from '@drover/protocol'
import type { Claim, Volume } from '@drover/protocol/volumes'
import { claimRuleOf, exclusionOf, volumePolicyOf } from '../../core/backups/volume-policy.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import type { FleetState } from './fleet-state.ts'
import { memberHostsOf } from './queries.ts'
import { nodeNameOfHost } from './host-name.ts'
import type { ClusterVolumes, VolumeBackup } from './volumes.ts'

/** A claim that exists or has backups. `host` is the member that has its folder. */
export type VolumeStatus = Pick<Volume, 'name' | 'state' | 'reason' | 'mode'> & {
  readonly claim: Claim | undefined
  readonly host: HostRow | undefined
  readonly backups: readonly VolumeBackup[]
  /** When its next backup is due, or null if it gets none. */
  readonly dueAt: Time | null
}

/** Allows for a run that holds backups back, and for the claims before this one. */
export const OVERDUE_MS = 2 * 3_600_000

/** The conversion of time zones is slow, and the status is computed often. */
const nextTimeAfter = memoizeByIdentity((spec: ClusterSpec) => {
  const { schedule, timeZone } = volumePolicyOf(spec)
  const [cron, clock] = [parseCron(schedule), wallClockOf(timeZone)]
  return memoizeByIdentity(({ at }: VolumeBackup) => cron && clock && nextCronTime(cron, clock, at))
})

export const hostOfClaim = (
  state: FleetState,
  { resolved }: ClusterRow,
  claim: Claim | undefined,
): HostRow | undefined =>
  memberHostsOf(state, resolved.roles).find(
    (host) => nodeNameOfHost(resolved, host) === claim?.volume?.local?.node,
  )

type Subject = Pick<VolumeStatus, 'name' | 'host' | 'backups'> & { readonly claim: Claim }
type Verdict = Pick<VolumeStatus, 'state' | 'reason'>

/** A lost volume gets no scheduled backups, because an empty one would become the newest. */
const lossOf = (
  { missingFolders }: ClusterVolumes,
  { claim: { volume }, host, backups: [newest] }: Subject,
): string | null => {
  if (volume === null || volume.local === null) return null
  if (host === undefined) return `its host ${volume.local.node} has left the cluster`
  if (missingFolders.has(volume.name)) return `${host.name} doesn't have its folder`
  if (newest?.volume === volume.name)
    return newest.host === host.id ? null : `${host.name} was replaced by another machine`
  return volume.restore === 'incomplete' ? "the dump of its restore hasn't been loaded" : null
}

/** Returns null for a claim that is backed up on schedule. */
const whyUnscheduled = ({ spec }: ClusterRow, volumes: ClusterVolumes, subject: Subject): Verdict | null => {
  const { template, volume, isDeleting } = subject.claim
  if (volume?.local === null)
    return {
      state: 'not-covered',
      reason: `it isn't a local-path volume (class: ${template.storageClass || 'none'})`,
    }
  const [loss, exclusion] = [lossOf(volumes, subject), exclusionOf(spec, template)]
  if (loss !== null && (exclusion === null || subject.backups.length > 0))
    return { state: 'lost', reason: loss }
  if (exclusion !== null) return { state: 'excluded', reason: exclusion }
  if (volume === null) return { state: 'pending', reason: 'it has no volume until a pod uses it' }
  return isDeleting ? { state: 'pending', reason: "it is being deleted, so it isn't backed up" } : null
}

/** A restored volume counts as saved, because the backup that filled it is still there. */
const isSaved = ({ claim: { uid, volume }, backups: [newest] }: Subject): boolean =>
  newest !== undefined && (newest.claimUid === uid || volume?.restore === 'complete')

const scheduleOf = ({ spec }: ClusterRow, { claim, backups: [newest] }: Subject, now: Time) => {
  const mode = claimRuleOf(spec, claim.template)?.mode ?? 'live'
  return { mode, dueAt: newest?.mode === mode && newest.at <= now ? nextTimeAfter(spec)(newest) : now }
}

const verdictOf = ({ failures }: ClusterVolumes, subject: Subject, lateMs: number): Verdict => {
  const failure = failures.get(subject.name)
  if (failure !== undefined) return { state: 'failed', reason: failure.message }
  if (lateMs > OVERDUE_MS) return { state: 'failed', reason: 'its scheduled backup is overdue' }
  return isSaved(subject)
    ? { state: 'saved', reason: null }
    : { state: 'pending', reason: 'it awaits its first backup' }
}

/** Lists a cluster's claims, and the deleted ones that have backups, by name. */
export const volumeStatusesOf = (
  state: FleetState,
  cluster: ClusterRow,
  now: Time,
): readonly VolumeStatus[] => {
  const volumes = state.volumes.get(cluster.uid)
  if (volumes === undefined) return []
  const statusOf = (name: string): VolumeStatus => {
    const [claim, backups = []] = [volumes.claims?.get(name), volumes.backups?.get(name)]
    const host = hostOfClaim(state, cluster, claim)
    const common = { name, claim, host, backups, mode: null, dueAt: null }
    if (volumes.claims === null)
      return { ...common, state: 'pending', reason: "the cluster hasn't reported its claims" }
    if (claim === undefined) return { ...common, state: 'deleted', reason: 'the claim no longer exists' }
    const subject = { name, claim, host, backups }
    const unscheduled = whyUnscheduled(cluster, volumes, subject)
    if (unscheduled !== null) return { ...common, ...unscheduled }
    const { mode, dueAt } = scheduleOf(cluster, subject, now)
    return { ...common, mode, dueAt, ...verdictOf(volumes, subject, now - (dueAt ?? now)) }
  }
  return [...new Set([...(volumes.claims?.keys() ?? []), ...(volumes.backups?.keys() ?? [])])]
    .toSorted()
    .map(statusOf)
}

/**
 * Returns the newest backup of an earlier claim with this name, unless the claim was restored since. A
 * StatefulSet replaces a deleted claim with an empty one at once.
 */
export const earlierBackupOf = ({ claim, backups }: VolumeStatus): VolumeBackup | undefined => {
  const isRestored =
    claim === undefined ? backups[0]?.isRestoredVolume : (claim.volume?.restore ?? null) !== null
  const uid = claim?.uid ?? backups[0]?.claimUid
  return isRestored === true ? undefined : backups.find(({ claimUid }) => claimUid !== uid)
}
