import { DroverError, type Time } from '@drover/protocol'
import { backupSeriesOf, type BackupTarget } from '@drover/protocol/backups'
import type { Context } from '../../fleet/context.ts'
import { confirmActive } from '../../fleet/leadership/confirm-active.ts'
import { type LocalArchive, localArchives } from '../../fleet/state/archives.ts'
import type { OwnBackups } from './own-backups.ts'
import { selectUploads } from './select-uploads.ts'
import { publishTargetLocation } from './target-location.ts'
import { isDamage } from './target-store.ts'

type Failure = { readonly count: number; readonly retryAt: Time; readonly message: string }

/** Tracks the failing jobs of one target, by key. A job's delay doubles with each failure. */
type RetrySchedule = {
  readonly isDue: (key: string) => boolean
  readonly failuresOf: (key: string) => number
  /** Records a failure, and returns whether its message is new. */
  readonly fail: (key: string, message: string) => boolean
  readonly forget: (isOver: (key: string) => boolean) => void
  /** The message of the latest failure that isn't over. */
  readonly error: () => string | null
}

const [MIN_DELAY_MS, MAX_DELAY_MS] = [5_000, 300_000]

const createRetrySchedule = (now: () => Time): RetrySchedule => {
  const failures = new Map<string, Failure>()
  const failuresOf = (key: string): number => failures.get(key)?.count ?? 0
  return {
    failuresOf,
    isDue: (key) => now() >= (failures.get(key)?.retryAt ?? 0),
    fail: (key, message) => {
      const [count, isNew] = [failuresOf(key), failures.get(key)?.message !== message]
      failures.delete(key)
      const retryAt = now() + Math.min(MAX_DELAY_MS, MIN_DELAY_MS * 2 ** count)
      failures.set(key, { count: count + 1, retryAt, message })
      return isNew
    },
    forget: (isOver) => {
      for (const key of failures.keys()) if (isOver(key)) failures.delete(key)
    },
    error: () => [...failures.values()].at(-1)?.message ?? null,
  }
}

export type WorkerDeps = Pick<Context, 'db' | 'state' | 'now' | 'log' | 'epoch'>

/** Lists one target and uploads to it, in the background. */
export type TargetWorker = {
  readonly isCurrent: (target: BackupTarget) => boolean
  /** Starts the jobs that are due. */
  readonly advance: (signal: AbortSignal) => void
  readonly idle: () => Promise<unknown>
  readonly stop: () => void
}

const LIST_INTERVAL_MS = 900_000
/** A large backup of one cluster leaves room for those of the others. */
const MAX_JOBS = 2
/** Keys in the retry schedule, beside the ids of backups. `TARGET` pauses all jobs. */
const [LIST, TARGET] = ['list', 'target']
const SUPERSEDED = 'it holds backups of a newer coordinator, so this one uploads nothing'

const describeFailure = (error: unknown, name: string): string => {
  const message = error instanceof Error ? error.message : String(error)
  const code = error instanceof DroverError ? error.code : null
  if (code === 'target.denied')
    return `${message}. To replace them: drover backup target update ${name} --credentials-file FILE`
  if (code === 'copy.damaged') return `${message}, so it isn't uploaded`
  return code === 'target.unusable' ? message : `${message}. To test it: drover backup target test ${name}`
}

export const createTargetWorker = (
  context: WorkerDeps,
  target: BackupTarget,
  backups: OwnBackups,
): TargetWorker => {
  const { state, now, log } = context
  const location = publishTargetLocation(context, target, backups)
  const [retries, stopped] = [createRetrySchedule(now), new AbortController()]
  /** The running jobs: the listing, and at most one upload for each series. */
  const jobs = new Map<string, Promise<void>>()
  let listedAt: number | null = null
  const isSuperseded = (): boolean =>
    [...location.current().copies.values()].some(({ manifest }) => manifest.epoch > context.epoch)
  const publishError = (): void => location.setError(isSuperseded() ? SUPERSEDED : retries.error())
  const run = async (key: string, signal: AbortSignal, work: (signal: AbortSignal) => Promise<void>) => {
    const either = AbortSignal.any([signal, stopped.signal])
    try {
      await work(either)
      retries.forget((one) => one === key || one === TARGET)
    } catch (error) {
      if (either.aborted) return
      const message = `${isDamage(error) ? `${key}: ` : ''}${describeFailure(error, target.name)}`
      if (!isDamage(error)) retries.fail(TARGET, message)
      if (retries.fail(key, message)) log.warn({}, `backup target ${target.name} failed: ${message}`)
    }
    publishError()
  }
  const start = (slot: string, job: Promise<void>): void =>
    void jobs.set(
      slot,
      job.finally(() => jobs.delete(slot)),
    )
  const list = async (signal: AbortSignal): Promise<void> => {
    await location.refresh(signal)
    listedAt = now()
    await confirmActive(context)
    if (!isSuperseded()) await backups.discardPartial(localArchives(state), signal)
  }
  const upload = (archive: LocalArchive) => async (signal: AbortSignal) => {
    await backups.upload(archive, signal)
    location.add(archive)
  }
  const startUploads = (missing: readonly LocalArchive[], signal: AbortSignal): void => {
    const failuresOf = ({ manifest }: LocalArchive): number => retries.failuresOf(manifest.id)
    for (const archive of missing.toSorted((a, b) => failuresOf(a) - failuresOf(b))) {
      const [{ id }, series] = [archive.manifest, backupSeriesOf(archive.manifest)]
      if (jobs.size < MAX_JOBS && !jobs.has(series) && retries.isDue(id))
        start(series, run(id, signal, upload(archive)))
    }
  }
  return {
    isCurrent: ({ updatedAt }) => updatedAt === target.updatedAt && location.isPublished(),
    advance: (signal) => {
      const missing = selectUploads(context, target, location.current().copies)
      const open = new Set([LIST, TARGET, ...missing.map(({ manifest }) => manifest.id)])
      retries.forget((key) => !open.has(key))
      publishError()
      if (!retries.isDue(TARGET)) return
      const isListDue = listedAt === null || now() - listedAt >= LIST_INTERVAL_MS
      if (isListDue && !jobs.has(LIST) && retries.isDue(LIST)) start(LIST, run(LIST, signal, list))
      if (listedAt !== null && !isSuperseded()) startUploads(missing, signal)
    },
    idle: () => Promise.all(jobs.values()),
    stop: () => stopped.abort(),
  }
}
