import {
  createMessage,
  DroverError,
  errorMessageOf,
  type StepParams,
  type StepResult,
  STEPS,
  type Time,
} from '@drover/protocol'
import type { InspectionParams } from '@drover/protocol/inspections'
import { type Claim, claimNameOf, type ClaimRef, type PodCommand } from '@drover/protocol/volumes'
import { countFailure } from '../../core/backups/backoff.ts'
import { type ClaimPolicy, claimPolicyOf } from '../../core/volumes/claim-policy.ts'
import { scheduleStampFor } from '../../core/volumes/claim-schedule.ts'
import { isAheadOfSchedule, stampFor } from '../../core/volumes/history.ts'
import { type ClaimRule, claimRuleOf, parentFolderOf, storageFolderOf } from '../../core/volumes/policy.ts'
import { DEFAULT_MAX_STOP_MINUTES } from '../../core/volumes/work-age.ts'
import { claimScheduleOf, hostWithFilesOf, nextBackupTimeOf, type VolumeStatus } from './volume-status.ts'
import { type ActiveBackup, type VolumeBackup, volumesOf } from './volume-state.ts'
import type { HostRow } from '../../store/hosts.ts'
import { spendOnBackup } from './disk-budgets.ts'
import { readClaimManifest, readOtherFiles } from './inspect-claim.ts'
import { createRepository, openRepository, repositoryOf, requestPrune } from './open-repository.ts'
import { inspectClaims, requireServers } from './read-claims.ts'
import { addRecord, allBackupsIn } from './records.ts'
import { deleteFiles, listFiles, type Repository } from './repository-files.ts'
import { requireRoom } from './require-room.ts'
import { requireRestic, runStep, type VolumeJob, watchJob } from './run-step.ts'
import { isStall } from './watch-work.ts'
import { volumesInTransitOf } from './claim-holds.ts'

export const podCommandOf = (rule: ClaimRule | undefined, field: 'dump' | 'restore'): PodCommand | null => {
  const command = rule?.[field]
  return command === undefined ? null : { command, container: rule?.container ?? null }
}

/** Starts the workloads that backups have stopped, and records a failure in the state instead of throwing it. */
export const startWorkloads = async (job: VolumeJob): Promise<void> => {
  const { context, cluster } = job
  const volumes = volumesOf(context.state, cluster)
  try {
    await runStep(job, ['workload.start', requireServers(context, cluster)[0]], {})
    Object.assign(volumes, { hasStoppedWorkloads: false, startFailure: undefined })
  } catch (error) {
    const message = errorMessageOf(error)
    volumes.startFailure = { ...countFailure(volumes.startFailure, context.now()), message }
  }
}

export const requireRepository = async (job: VolumeJob): Promise<Repository> => {
  const { context, cluster } = job
  const repository = repositoryOf(context, cluster.uid)
  if (repository === null) return createRepository(job, cluster.uid).then(() => requireRepository(job))
  if (repository.volumes.backups === null) await openRepository(context, repository)
  return repository
}

const readClaim = async (
  { context, cluster }: VolumeJob,
  { namespace, name }: ClaimRef,
): Promise<Claim | undefined> =>
  (await inspectClaims(context, cluster, { after: '', only: { namespace, name } })).claims[0]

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
 * Throws unless the reported restic snapshot exists and is new. Otherwise a host could name another backup's
 * snapshot, which would then be deleted together with the host's own backup.
 */
const requireNewSnapshot = async (repository: Repository, snapshot: string): Promise<void> => {
  const isKnown = allBackupsIn(repository).some((backup) => backup.snapshot === snapshot)
  if (isKnown || !(`snapshots/${snapshot}` in (await listFiles(repository, ['snapshots']))))
    throw new DroverError('volume.failed', "the host reported a snapshot that it hasn't stored")
}

type ClaimOnHost = { readonly claim: Claim; readonly host: HostRow; readonly isRequested: boolean }

export const folderOf = (
  { cluster }: Pick<VolumeJob, 'cluster'>,
  { volume }: Claim,
): Pick<InspectionParams<'other-files'>, 'storage' | 'path'> => {
  const path = volume?.local?.path ?? ''
  return { storage: parentFolderOf(cluster.spec, path) ?? storageFolderOf(cluster.spec), path }
}

const filesOf = (job: VolumeJob, claim: Claim): StepParams<'volume.backup'>['source'] => {
  const { name: volume = '', mount } = claim.volume ?? {}
  return mount?.pod
    ? { storage: storageFolderOf(job.cluster.spec), mount: { pod: mount.pod.uid, volume } }
    : folderOf(job, claim)
}

/** The pod that had a mounted claim at the last reading may have been replaced since. */
const locate = async (job: VolumeJob, known: Claim): Promise<Pick<ClaimOnHost, 'claim' | 'host'>> => {
  const claim = known.volume?.mount === undefined ? known : await readClaim(job, known.template)
  const host = hostWithFilesOf(job.context.state, job.cluster, claim)
  if (claim === undefined || host === undefined)
    throw new DroverError('volume.workload', 'no running pod on a host of the cluster has it mounted')
  return { claim, host }
}

const describeSubject = ({ claim: { template, uid, volume }, host, isRequested }: ClaimOnHost) => ({
  isRequested,
  claim: template,
  claimUid: uid,
  volume: volume?.name ?? '',
  isRestoredVolume: volume?.restore !== null,
  host: host.id,
  hostName: host.name,
  path: volume?.local?.path,
  ...(volume?.mount && { isMounted: true as const }),
})

const stopWorkload = async (
  job: VolumeJob,
  server: HostRow,
  { namespace, name, maxStopMinutes = DEFAULT_MAX_STOP_MINUTES }: ClaimRule & ClaimRef,
): Promise<void> => {
  job.progress?.limitStop(maxStopMinutes * 60_000)
  await runStep(job, ['workload.stop', server], { claim: { namespace, name } })
}

const readFilesBesideDatabase = async (
  job: VolumeJob,
  { host, claim }: ClaimOnHost,
  { mode, database }: Pick<VolumeBackup, 'mode' | 'database'>,
): Promise<VolumeBackup['otherFiles']> =>
  claim.volume?.local && (mode === 'dump' || (mode === 'live' && database !== null))
    ? readOtherFiles(job.context, host, folderOf(job, claim))
    : undefined

const optionsOf = ({ pause, omit }: ClaimPolicy) => ({ ...(pause && { pause }), ...(omit && { omit }) })

/** Returns the mode that a backup has really had. */
const outcomeOf = (
  { mode, pause: wanted }: ClaimPolicy,
  { pause }: StepResult<'volume.backup'>,
): Pick<VolumeBackup, 'mode' | 'pause'> => {
  if (wanted === undefined) return { mode, pause: undefined }
  return { mode: pause === undefined || 'obstacle' in pause ? 'live' : 'pause', pause }
}

const backUp = async (job: VolumeJob, subject: ClaimOnHost, active: ActiveBackup): Promise<void> => {
  const { context, cluster } = job
  const { claim, host } = subject
  const { template } = claim
  const rule = claimRuleOf(cluster.spec, template)
  const dump = podCommandOf(rule, 'dump')
  const ref = { namespace: template.namespace, name: template.name }
  const servers = requireServers(context, cluster)
  const busy = volumesInTransitOf(context.state, cluster).hosts
  const server = servers.find(({ id }) => !busy.includes(id)) ?? servers[0]
  const runner = dump === null ? host : server
  // Whatever can fail early comes before the workload is stopped.
  const restic = await requireRestic(job, runner)
  const repository = await requireRepository(job)
  const historyOf = () => repository.volumes.backups?.get(claimNameOf(template)) ?? []
  const policy = claimPolicyOf(cluster.spec, claim, historyOf()[0])
  const options = optionsOf(policy)
  const source = dump ?? filesOf(job, claim)
  active.roomBytes = await requireRoom(job, repository, { name: active.claim, host, source, ...options })
  const manifest = await readClaimManifest(context, cluster, ref)
  const at = context.now()
  if (rule?.mode === 'stop') await stopWorkload(job, server, { ...rule, ...ref })
  const result = STEPS['volume.backup'].result.parse(
    await runStep(job, ['volume.backup', runner], { claim: ref, restic, source, ...options }),
  )
  await requireNewSnapshot(repository, result.snapshot)
  await assertUnchanged(job, claim, policy.mode === 'stop').catch(async (error: unknown) => {
    await deleteFiles(repository, [`snapshots/${result.snapshot}`])
    throw error
  })
  const made = { ...result, ...outcomeOf(policy, result), omit: options.omit }
  const otherFiles = await readFilesBesideDatabase(job, subject, made)
  const load = podCommandOf(rule, 'restore')
  const backup = { ...made, ...describeSubject(subject), at, load, manifest, otherFiles }
  await addRecord(context, repository, {
    ...backup,
    ...stampFor(backup, historyOf(), context.epoch),
    ...scheduleStampFor(backup, historyOf(), claimScheduleOf(cluster.spec, policy)),
    budget: await spendOnBackup(job, repository, backup),
  })
}

const URGENT_ERRORS: readonly unknown[] = ['copy.space', 'volume.owner', 'volume.stalled']

/**
 * Returns the earliest time for a retry. Quick retries would keep a workload down for most of the time, or
 * fill the disk with useless uploads. Stopping a workload that its owner keeps running never helps.
 */
const retryTimeOf = ({ context, cluster }: VolumeJob, error: unknown, active: ActiveBackup): Time => {
  const isStopped = active.reserved !== undefined
  if (isStopped && error instanceof DroverError && error.code === 'volume.owner') return Infinity
  const isCostly = active.roomBytes < 0 || (isStopped && isStall(error))
  return isCostly ? (nextBackupTimeOf(cluster.spec, context.now()) ?? Infinity) : 0
}

const recordFailure = (
  { context, cluster }: VolumeJob,
  claim: string,
  { error, notBefore }: { readonly error: unknown; readonly notBefore: Time },
): void => {
  const { failures } = volumesOf(context.state, cluster)
  const message = errorMessageOf(error)
  failures.set(claim, {
    ...countFailure(failures.get(claim), context.now()),
    message,
    isUrgent: error instanceof DroverError && URGENT_ERRORS.includes(error.code),
    notBefore,
    revision: cluster.revision,
  })
  context.log.warn({ cluster: cluster.name }, `the backup of ${claim} failed: ${message}`)
}

/** Backs up one claim, and records a failure in the state instead of throwing it. */
export const backUpClaim = async (job: VolumeJob, { name, claim, dueAt }: VolumeStatus): Promise<void> => {
  const { context, cluster, signal } = job
  const volumes = volumesOf(context.state, cluster)
  const { id, name: host } = hostWithFilesOf(context.state, cluster, claim) ?? { name: 'its host' }
  if (claim === undefined) return void volumes.requested.delete(name)
  const isStopped = claimRuleOf(cluster.spec, claim.template)?.mode === 'stop'
  const active = { claim: name, reserved: isStopped ? id : undefined, order: null, roomBytes: 0 }
  volumes.active = active
  volumes.lastBackupAt = context.now()
  // A request that arrives during this backup wants a later one.
  const wasAskedFor = volumes.requested.delete(name)
  const isRequested = isAheadOfSchedule(dueAt, context.now())
  try {
    await watchJob(job, `its backup on ${host}`, async (watched) =>
      backUp(watched, { ...(await locate(watched, claim)), isRequested }, active),
    )
    volumes.failures.delete(name)
    const said = createMessage('volumes.backed-up', { claim: name })
    if (wasAskedFor) await context.emitEvent({ at: context.now(), cluster: cluster.name, said })
  } catch (error) {
    if (!signal.aborted) recordFailure(job, name, { error, notBefore: retryTimeOf(job, error, active) })
  } finally {
    if (isStopped) await startWorkloads(job)
    volumes.active = null
  }
  if (active.roomBytes < 0) await requestPrune(context, cluster.uid)
}
