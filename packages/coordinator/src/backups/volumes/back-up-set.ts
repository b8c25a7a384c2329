// Backs up the claims of one set, with one order.
import {
  createMessage,
  DroverError,
  errorMessageOf,
  type StepParams,
  STEPS,
  type Time,
} from '@drover/protocol'
import type { Claim } from '@drover/protocol/volumes'
import { countFailure } from '../../core/backups/backoff.ts'
import { claimPolicyOf } from '../../core/volumes/claim-policy.ts'
import { isAheadOfSchedule } from '../../core/volumes/history.ts'
import { DEFAULT_MAX_STOP_MINUTES } from '../../core/volumes/work-age.ts'
import { evictionThresholdOfMember } from '../../fleet/state/eviction-threshold.ts'
import type { HostRow } from '../../store/hosts.ts'
import { volumesInTransitOf } from './claim-holds.ts'
import { filesOf, locate, podCommandOf } from './claim-source.ts'
import { readClaimManifest } from './inspect-claim.ts'
import { createRepository, openRepository, repositoryOf, requestPrune } from './open-repository.ts'
import { requireServers } from './read-claims.ts'
import { recordSet, type SetMember } from './record-set.ts'
import type { Repository } from './repository-files.ts'
import { requireRoom } from './require-room.ts'
import { requireRestic, runStep, type VolumeJob, watchJob } from './run-step.ts'
import { type ActiveBackup, volumesOf } from './volume-state.ts'
import { hostWithFilesOf, nextBackupTimeOf, type VolumeStatus } from './volume-status.ts'
import { isStall } from './watch-work.ts'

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

type Existing = VolumeStatus & { readonly claim: Claim }
type Subject = NonNullable<StepParams<'volume.backup'>['set']>['others'][number]
type Member = SetMember & { readonly subject: Subject; readonly dueAt: Time | null }

type Attempt = {
  /** The claim that has called for the backup. */
  readonly first: Existing
  readonly others: readonly Existing[]
  /** The claims that share the outcome. */
  readonly taking: string[]
  readonly askedFor: Set<string>
  readonly active: ActiveBackup
}

const serverOf = ({ context, cluster }: VolumeJob): HostRow => {
  const servers = requireServers(context, cluster)
  const busy = volumesInTransitOf(context.state, cluster).hosts
  return servers.find(({ id }) => !busy.includes(id)) ?? servers[0]
}

const runnerOf = (job: VolumeJob, { rule, host }: Pick<Member, 'rule' | 'host'>): HostRow =>
  rule.dump === undefined ? host : serverOf(job)

/** Does whatever can fail early, before a workload is stopped. */
const prepare = async (job: VolumeJob, status: Existing, { active, askedFor }: Attempt): Promise<Member> => {
  const { context, cluster } = job
  const { name, dueAt, rule = {}, history } = status
  // A request that arrives during this backup wants a later one.
  if (volumesOf(context.state, cluster).requested.delete(name)) askedFor.add(name)
  const { claim, host } = await locate(job, status.claim)
  await requireRestic(job, runnerOf(job, { rule, host }))
  const policy = claimPolicyOf(cluster.spec, { ...claim, rule }, history[0])
  const { pause, omit } = policy
  const ref = { namespace: claim.template.namespace, name: claim.template.name }
  const source = podCommandOf(rule, 'dump') ?? filesOf(job, claim)
  const subject = { claim: ref, source, ...(pause && { pause }), ...(omit && { omit }) }
  active.roomBytes = await requireRoom(job, await requireRepository(job), { ...subject, name, host })
  const manifest = await readClaimManifest(context, cluster, ref)
  return { name, dueAt, claim, host, rule, policy, subject, manifest }
}

/** A claim that can't be backed up, as when it doesn't fit, mustn't cost the others of its set their backups. */
const prepareSet = async (job: VolumeJob, attempt: Attempt): Promise<readonly [Member, ...Member[]]> => {
  const { first, others } = attempt
  const members: [Member, ...Member[]] = [await prepare(job, first, attempt)]
  for (const other of others)
    try {
      members.push(await prepare(job, other, attempt))
      attempt.taking.push(other.name)
    } catch (error) {
      job.signal.throwIfAborted()
      recordFailure(job, other.name, { error, notBefore: 0 })
    }
  return members
}

const backUp = async (job: VolumeJob, attempt: Attempt): Promise<void> => {
  const members = await prepareSet(job, attempt)
  const [first, ...others] = members
  const runner = runnerOf(job, first)
  const restic = await requireRestic(job, runner)
  const at = job.context.now()
  if (first.rule.mode === 'stop') {
    job.progress?.limitStop((first.rule.maxStopMinutes ?? DEFAULT_MAX_STOP_MINUTES) * 60_000)
    for (const { subject } of members)
      await runStep(job, ['workload.stop', serverOf(job)], { claim: subject.claim })
  }
  const set = {
    others: others.map(({ subject }) => subject),
    pods: [...new Set(members.flatMap(({ claim }) => claim.writers ?? []))],
    watches: first.policy.isWatched,
  }
  const eviction = evictionThresholdOfMember(job.cluster, runner)
  const result = STEPS['volume.backup'].result.parse(
    await runStep(job, ['volume.backup', runner], { ...first.subject, restic, set, eviction }),
  )
  const isRequested = members.every(({ dueAt }) => isAheadOfSchedule(dueAt, at))
  await recordSet(job, await requireRepository(job), { members, result, at, isRequested })
}

const recordSuccess = async (
  { context, cluster }: VolumeJob,
  { taking, askedFor }: Attempt,
): Promise<void> => {
  for (const claim of taking) {
    volumesOf(context.state, cluster).failures.delete(claim)
    const said = createMessage('volumes.backed-up', { claim })
    if (askedFor.has(claim)) await context.emitEvent({ at: context.now(), cluster: cluster.name, said })
  }
}

const attemptFor = (job: VolumeJob, first: Existing, existing: readonly Existing[]): Attempt => {
  const claims = first.set ?? [first.name]
  const host = hostWithFilesOf(job.context.state, job.cluster, first.claim)
  const reserved = first.rule?.mode === 'stop' ? host?.id : undefined
  return {
    first,
    others: existing.filter((one) => one !== first && claims.includes(one.name)),
    taking: [first.name],
    askedFor: new Set(),
    active: { claims, reserved, order: null, roomBytes: 0 },
  }
}

/** Backs up a claim with the others of its set, and records a failure in the state instead of throwing it. */
export const backUpSet = async (
  job: VolumeJob,
  name: string,
  all: readonly VolumeStatus[],
): Promise<void> => {
  const { context, cluster, signal } = job
  const volumes = volumesOf(context.state, cluster)
  const existing = all.filter((one): one is Existing => one.claim !== undefined)
  const first = existing.find((one) => one.name === name)
  if (first === undefined) return void volumes.requested.delete(name)
  const host = hostWithFilesOf(context.state, cluster, first.claim)?.name ?? 'its host'
  const attempt = attemptFor(job, first, existing)
  const { active } = attempt
  volumes.active = active
  volumes.lastBackupAt = context.now()
  try {
    await watchJob(job, `its backup on ${host}`, (watched) => backUp(watched, attempt))
    await recordSuccess(job, attempt)
  } catch (error) {
    const notBefore = retryTimeOf(job, error, active)
    if (!signal.aborted) for (const claim of attempt.taking) recordFailure(job, claim, { error, notBefore })
  } finally {
    if (active.reserved !== undefined) await startWorkloads(job)
    volumes.active = null
  }
  if (active.roomBytes < 0) await requestPrune(context, cluster.uid)
}
