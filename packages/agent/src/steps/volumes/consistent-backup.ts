// Backs up the volumes of a set as of one instant: with a pause, or by seeing that nothing was rewritten.
import { claimNameOf, DATABASE_LOG, type PauseResult } from '@drover/protocol/volumes'
import { type BackupJob, type SourceVolume, type StoredBackup, storeFiles } from './backup-source.ts'
import { shadowFolderOf, takePausedCopy } from './shadow-copy.ts'
import {
  type Change,
  copyFolderOf,
  findChanges,
  findOngoingChanges,
  isCopied,
  startWatch,
  type Watch,
} from './watch-volume.ts'

/** How long the recently changed files are observed before they are read. */
const PROBE_MS = 1000

type Job = BackupJob & {
  readonly volumes: readonly SourceVolume[]
  readonly mayPause: boolean
  needsPause: boolean
  writtenBytes: number
  /** What all readings of each volume have sent. */
  readonly addedBytes: number[]
}

type Reading = {
  readonly stored: readonly StoredBackup[]
  readonly pause: PauseResult | undefined
  readonly changes: readonly Change[]
}

const hasFailed = (pause: PauseResult | undefined): boolean => pause !== undefined && 'obstacle' in pause

const isRewrite = ({ kind }: Change): boolean => kind !== 'extended'

/** A known database, or a change that is going on, saves the reading that would show the need for a pause. */
const startWatches = async (job: Job): Promise<readonly Watch[]> => {
  const watches: Watch[] = []
  for (const volume of job.volumes) watches.push(await startWatch(job.host, volume))
  job.needsPause ||= watches.some(({ survey }) => survey.database !== null)
  if (!job.mayPause || watches.every(({ files }) => files.size === 0)) return watches
  await job.host.pause(PROBE_MS)
  for (const change of (await Promise.all(watches.map(findOngoingChanges))).flat()) {
    if (change.kind === 'overwritten' && !isCopied(change)) copyFolderOf(change)
    job.needsPause ||= isCopied(change)
  }
  return watches
}

const storeAll = async (job: Job, watches: readonly Watch[], isPaused: boolean): Promise<StoredBackup[]> => {
  const stored: StoredBackup[] = []
  for (const [at, watch] of watches.entries()) {
    const folder = isPaused ? await shadowFolderOf(job, watch) : undefined
    const backup = await storeFiles(job, watch.volume, folder)
    job.addedBytes[at] = (job.addedBytes[at] ?? 0) + backup.addedBytes
    const database = watch.survey.database ?? (watch.survey.hasLog ? DATABASE_LOG : null)
    stored.push({ ...backup, addedBytes: job.addedBytes[at], database })
  }
  return stored
}

const pauseIfNeeded = async (job: Job, watches: readonly Watch[]): Promise<PauseResult | undefined> => {
  const outcome = job.mayPause && job.needsPause ? await takePausedCopy(job, watches) : undefined
  job.writtenBytes += outcome?.writtenBytes ?? 0
  return outcome?.pause
}

/** If the pause fails, another reading would be no better than the earlier one. */
const read = async (job: Job, earlier?: Reading): Promise<Reading> => {
  const watches = await startWatches(job)
  const pause = await pauseIfNeeded(job, watches)
  if (earlier !== undefined && hasFailed(pause)) return { ...earlier, pause: earlier.pause ?? pause }
  const isPaused = pause !== undefined && !hasFailed(pause)
  const stored = await storeAll(job, watches, isPaused)
  return { stored, pause, changes: await findChanges(job.host, watches, isPaused) }
}

const isWorthRepeating = ({ mayPause }: Job, { pause, changes }: Reading): boolean =>
  !hasFailed(pause) && changes.some((change) => isRewrite(change) || (mayPause && isCopied(change)))

const rewritesInLargeFolders = ({ changes }: Reading): readonly Change[] =>
  changes.filter((change) => isRewrite(change) && !isCopied(change))

/** A large folder is copied only after its second rewrite in a row, because one may be a finished download. */
const readUntilConsistent = async (job: Job): Promise<Reading> => {
  const first = await read(job)
  if (!isWorthRepeating(job, first)) return first
  job.needsPause ||= first.changes.some(isCopied)
  const second = await read(job, first)
  if (!job.mayPause || second.stored === first.stored || !isWorthRepeating(job, second)) return second
  if (rewritesInLargeFolders(first).length > 0)
    for (const change of rewritesInLargeFolders(second)) if (!isCopied(change)) copyFolderOf(change)
  job.needsPause ||= second.changes.some(isCopied)
  return read(job, second)
}

const describeChange = ({ watch, path }: Change): string => {
  const name = Buffer.from(path, 'latin1').toString().slice(-400)
  return `${name.endsWith('/') ? `a file in ${name}` : name} of ${claimNameOf(watch.volume.claim)}`
}

export const backUpConsistently = async (backup: BackupJob, volumes: readonly SourceVolume[]) => {
  const job: Job = {
    ...backup,
    volumes,
    mayPause: volumes.every(({ pause }) => pause !== undefined),
    needsPause: volumes.some(({ pause }) => pause?.onlyDatabase === false),
    writtenBytes: 0,
    addedBytes: [],
  }
  const { stored, pause, changes } = await readUntilConsistent(job)
  const rewrite = changes.find(isRewrite)
  return {
    stored,
    rewritten: rewrite === undefined ? null : describeChange(rewrite),
    ...(pause && { pause, writtenBytes: job.writtenBytes }),
  }
}
