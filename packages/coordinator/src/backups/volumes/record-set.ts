// Checks what a host reports about the backup of a set, and writes a record for each claim.
import { DroverError, type StepResult, type Time } from '@drover/protocol'
import { type Claim, claimNameOf } from '@drover/protocol/volumes'
import type { ClaimPolicy } from '../../core/volumes/claim-policy.ts'
import { scheduleStampFor } from '../../core/volumes/claim-schedule.ts'
import { stampFor } from '../../core/volumes/history.ts'
import type { ClaimRule } from '../../core/volumes/policy.ts'
import { type ClaimOnHost, folderOf, podCommandOf, readClaim } from './claim-source.ts'
import { spendOnSet } from './disk-budgets.ts'
import { readOtherFiles } from './inspect-claim.ts'
import { addRecord, allBackupsIn } from './records.ts'
import { deleteFiles, listNames, type Repository } from './repository-files.ts'
import type { VolumeJob } from './run-step.ts'
import type { VolumeBackup } from './volume-state.ts'
import { claimScheduleOf } from './volume-status.ts'

export type SetMember = ClaimOnHost & {
  readonly name: string
  readonly rule: ClaimRule
  readonly policy: ClaimPolicy
  readonly manifest: VolumeBackup['manifest']
}

type Result = StepResult<'volume.backup'>

type MadeSet = {
  readonly members: readonly SetMember[]
  readonly result: Result
  readonly at: Time
  readonly isRequested: boolean
}

/**
 * Throws if the claim was deleted or replaced during its backup, or if its stopped workload was started.
 * restic wouldn't notice a deletion, because it skips the files that vanish when the provisioner empties the
 * claim's folder.
 */
const assertUnchanged = async (job: VolumeJob, before: Claim, isStopped: boolean): Promise<void> => {
  const claim = await readClaim(job, before.template)
  if (claim?.uid !== before.uid || claim.volume?.name !== before.volume?.name)
    throw new DroverError('volume.workload', 'the claim was deleted or replaced during its backup')
  if (isStopped && claim.pods > 0)
    throw new DroverError(
      'volume.owner',
      'something started its workload during the backup: use the mode dump',
    )
}

/**
 * Throws unless each claim has a restic snapshot of its own that exists and is new. Otherwise a host could
 * name another backup's snapshot, which would then be deleted together with the host's own backup.
 */
const requireNewSnapshots = async (
  repository: Repository,
  snapshots: readonly string[],
  count: number,
): Promise<void> => {
  const known = new Set(allBackupsIn(repository).map(({ snapshot }) => snapshot))
  const files = await listNames(repository, 'snapshots')
  const stored = new Set(snapshots.filter((id) => !known.has(id) && files.has(`snapshots/${id}`)))
  if (stored.size !== count || snapshots.length !== count)
    throw new DroverError('volume.failed', "the host reported a snapshot that it hasn't stored")
}

const describeMember = ({ claim: { template, uid, volume }, host, rule, policy, manifest }: SetMember) => ({
  claim: template,
  claimUid: uid,
  volume: volume?.name ?? '',
  isRestoredVolume: volume?.restore !== null,
  host: host.id,
  hostName: host.name,
  path: volume?.local?.path,
  ...(volume?.mount && { isMounted: true as const }),
  omit: policy.omit,
  load: podCommandOf(rule, 'restore'),
  manifest,
})

const readFilesBesideDatabase = async (
  job: VolumeJob,
  { host, claim }: ClaimOnHost,
  { mode, database }: Pick<VolumeBackup, 'mode' | 'database'>,
): Promise<VolumeBackup['otherFiles']> =>
  claim.volume?.local && (mode === 'dump' || (mode === 'live' && database !== null))
    ? readOtherFiles(job.context, host, folderOf(job, claim))
    : undefined

/** Returns the mode that a backup has really had. */
const outcomeOf = (
  { mode, pause: wanted }: ClaimPolicy,
  { pause }: Result,
): Pick<VolumeBackup, 'mode' | 'pause'> => {
  if (wanted === undefined) return { mode, pause: undefined }
  return { mode: pause === undefined || 'obstacle' in pause ? 'live' : 'pause', pause }
}

export const recordSet = async (
  job: VolumeJob,
  repository: Repository,
  { members, result, at, isRequested }: MadeSet,
): Promise<void> => {
  const { context, cluster } = job
  const { others = [], rewritten, outsideDatabase, ...first } = result
  const stored = [first, ...others]
  const snapshots = stored.map(({ snapshot }) => snapshot)
  await requireNewSnapshots(repository, snapshots, members.length)
  try {
    for (const { claim, policy } of members) await assertUnchanged(job, claim, policy.mode === 'stop')
  } catch (error) {
    await deleteFiles(
      repository,
      snapshots.map((id) => `snapshots/${id}`),
    )
    throw error
  }
  const set =
    others.length === 0 ? undefined : { id: first.snapshot, claims: members.map(({ name }) => name) }
  const schedule = members.find(({ policy }) => policy.schedule !== undefined)?.policy.schedule
  const shared = { at, isRequested, set, rewritten, outsideDatabase }
  const backups = await Promise.all(
    members.map(async (member, index) => {
      const made = { ...(stored[index] ?? first), ...outcomeOf(member.policy, result) }
      const otherFiles = await readFilesBesideDatabase(job, member, made)
      return { ...made, ...describeMember(member), ...shared, otherFiles }
    }),
  )
  const budget = await spendOnSet(job, repository, backups)
  for (const backup of backups) {
    const history = repository.volumes.backups?.get(claimNameOf(backup.claim)) ?? []
    await addRecord(context, repository, {
      ...backup,
      ...stampFor(backup, history, context.epoch),
      ...scheduleStampFor(backup, history, claimScheduleOf(cluster.spec, { schedule })),
      budget,
    })
  }
}
