import {
  errorMessageOf,
  k3sUnitOf,
  MINUTE_MS,
  type OrderReport,
  parseScheduledJobId,
  type Schedule,
  type ScheduledJob,
  type Time,
} from '@drover/protocol'
import { AUTO_SNAPSHOT_RETENTION } from '@drover/protocol/etcd'
import type { DueJobs } from '../core/schedule/due.ts'
import type { JobAttempts } from '../core/schedule/retry.ts'
import { selectCleanup, selectPruneJobs } from '../core/snapshots/retention.ts'
import type { HostReader, HostWriter } from '../host/host.ts'
import { readClaim, readClaimFile } from '../host/read/k3s-markers.ts'
import {
  isSnapshotIntact,
  readAllSnapshots,
  readSnapshot,
  readSnapshots,
  snapshotDamageMarker,
} from '../host/read/snapshots.ts'
import {
  readLastRunTimes,
  readSchedules,
  type ScheduleFile,
  SCHEDULES_FILE,
  writeLastRunTimes,
} from './schedule-file.ts'
import { createJobRetries, type JobRetries } from './retries.ts'
import { readRollbackCopies } from '../host/read/datastore.ts'

/**
 * Returns the job that deletes old rollback copies and old automatic snapshots, or null if none is old
 * enough. The job's time is rounded to the minute, so it runs at most once a minute.
 */
const nextCleanupJob = async (host: HostReader, now: Time): Promise<ScheduledJob | null> => {
  const claim = await readClaim(host)
  if (claim === null) return null
  const [snapshots, rollbackCopies] = await Promise.all([
    readAllSnapshots(host),
    readRollbackCopies(host, claim.incarnation),
  ])
  const { snapshots: names, folders } = selectCleanup({
    snapshots,
    rollbackCopies,
    cluster: claim.cluster,
    ...AUTO_SNAPSHOT_RETENTION,
    now,
  })
  return names.length + folders.length === 0
    ? null
    : { what: 'tidy', schedule: 'kept', at: Math.floor(now / MINUTE_MS) * MINUTE_MS }
}

/**
 * After a step has failed on a damaged snapshot, checks all snapshots and marks the damaged ones. Marked
 * snapshots are no longer reported, so a restore uses the coordinator's backup or another server's snapshot.
 */
const markDamagedSnapshots = async (host: HostWriter, report: OrderReport): Promise<void> => {
  if (report.state !== 'failed' || report.code !== 'snapshot.damaged') return
  for (const snapshot of await readSnapshots(host)) {
    if (await isSnapshotIntact(host, snapshot)) continue
    // Mark it only if it is still the same snapshot: a step may have removed or replaced it during the check.
    if ((await readSnapshot(host, snapshot.name))?.sha256 === snapshot.sha256)
      await host.files.write(snapshotDamageMarker(snapshot.name), '', 0o600)
  }
}

export type SchedulerOptions = {
  readonly host: HostWriter
  /** Asks a child process which jobs are due, because time zone data is too large for a long-running process. */
  readonly queryDue: () => Promise<DueJobs>
  /** Submits a scheduled job to the executor. It is durable on resolve. */
  readonly fire: (job: ScheduledJob) => Promise<void>
  /** Returns the journaled attempts of a scheduled job, or null if there are none. */
  readonly tried: (job: ScheduledJob) => JobAttempts | null
  /** The host's wall clock, in Unix ms. */
  readonly now: () => Time
  readonly onWarning: (text: string) => void
  /** The max interval between polls of the clock and the schedule file. */
  readonly pollIntervalMs?: number
}

/** Runs the host's scheduled jobs until stopped. */
export type Scheduler = {
  readonly start: () => void
  /**
   * Call this when a step ends. The scheduler polls immediately, prunes old snapshots after a successful
   * scheduled job, and arranges a retry after a failed one.
   */
  readonly onOrderEnded: (report: OrderReport) => void
  readonly stop: () => void
}

const POLL_INTERVAL_MS = 15_000
const ERROR_RETRY_MS = 60_000
/** If the clock jumps back by more than this, the due jobs are recomputed. */
const CLOCK_JUMP_TOLERANCE_MS = 5_000
/**
 * How long a job may be deferred while k3s starts, such as after a boot. A snapshot taken before k3s is up
 * isn't consistent.
 */
const MAX_STARTUP_DEFERRAL_MS = 600_000

type SchedulerState = {
  timer: NodeJS.Timeout | undefined
  stopped: boolean
  polling: boolean
  pollRequested: boolean
  fileVersion: string
  nextAt: Time | null
  lastNow: Time
  startingSince: Time | null
  readonly retries: JobRetries
}

/**
 * Creates a scheduler, which does nothing until `start`. It polls frequently, because the wall clock can be
 * changed at any time.
 */
export const createScheduler = (options: SchedulerOptions): Scheduler => {
  const retries = createJobRetries({
    tried: options.tried,
    fire: options.fire,
    isDeferred: () => isWaitingForK3s(options, state),
  })
  const state: SchedulerState = {
    timer: undefined,
    stopped: false,
    polling: false,
    pollRequested: false,
    fileVersion: '',
    nextAt: null,
    lastNow: 0,
    startingSince: null,
    retries,
  }
  const poll = (): void => {
    clearTimeout(state.timer)
    state.pollRequested = true
    if (state.polling || state.stopped) return
    state.polling = true
    void run()
  }
  const run = async (): Promise<void> => {
    while (state.pollRequested && !state.stopped) {
      state.pollRequested = false
      await runJobsAndRetries(options, state).catch((error: unknown) => {
        state.nextAt = options.now() + ERROR_RETRY_MS
        options.onWarning(`schedules on this host: ${errorMessageOf(error)}`)
      })
    }
    state.polling = false
    if (!state.stopped) state.timer = setTimeout(poll, waitMs(options, state))
  }
  const onOrderEnded = (report: OrderReport): void => {
    const job = parseScheduledJobId(report.order)
    if (job?.what === 'sched' && report.state === 'failed') retries.failed()
    poll()
    markDamagedSnapshots(options.host, report).catch((error: unknown) =>
      options.onWarning(`couldn't check the snapshots: ${String(error)}`),
    )
    if (report.state === 'done')
      removeOldSnapshots(options, job).catch((error: unknown) =>
        options.onWarning(`couldn't remove old snapshots: ${String(error)}`),
      )
  }
  return {
    start: poll,
    onOrderEnded,
    stop: () => {
      state.stopped = true
      clearTimeout(state.timer)
    },
  }
}

const waitMs = (
  { now, pollIntervalMs = POLL_INTERVAL_MS }: SchedulerOptions,
  { nextAt }: SchedulerState,
): number => (nextAt === null ? pollIntervalMs : Math.max(0, Math.min(pollIntervalMs, nextAt - now())))

const runJobsAndRetries = async (options: SchedulerOptions, state: SchedulerState): Promise<void> => {
  await runJobsIfDue(options, state)
  await state.retries.poll(options.now(), async () => lastRunTimesOf(options.host))
}

/** The scheduled time of the last job of each schedule that the host currently has. */
const lastRunTimesOf = async (host: HostWriter): Promise<Readonly<Record<string, Time>>> => {
  const [file, fired] = await Promise.all([schedulesOf(host), readLastRunTimes(host)])
  return Object.fromEntries(
    (file?.schedules ?? []).flatMap(({ name }) => (fired[name] === undefined ? [] : [[name, fired[name]]])),
  )
}

/**
 * Submits the jobs that are due. Computing them starts a child process, so it is only done if the schedule
 * file changed, the clock went back or the next job's time has come.
 */
const runJobsIfDue = async (options: SchedulerOptions, state: SchedulerState): Promise<void> => {
  const { host } = options
  const stat = await host.files.stat(SCHEDULES_FILE)
  const fileVersion = stat === null ? '' : `${String(stat.modifiedMs)} ${String(stat.bytes)}`
  const now = options.now()
  const clockWentBack = now < state.lastNow - CLOCK_JUMP_TOLERANCE_MS
  const isDue = state.nextAt !== null && now >= state.nextAt
  state.lastNow = now
  if (fileVersion === state.fileVersion && !clockWentBack && !isDue) return
  const file = fileVersion === '' ? null : await schedulesOf(host)
  state.nextAt = file === null ? null : await submitDueJobs(options, state)
  state.fileVersion = fileVersion
}

/** Returns the schedules of the host's own cluster. Throws if they are corrupt or belong to another cluster. */
const schedulesOf = async (host: HostWriter): Promise<ScheduleFile | null> => {
  const [file, claim] = await Promise.all([readSchedules(host), readClaimFile(host)])
  if (file === null || claim === null) return null
  if (file === 'damaged' || claim === 'damaged')
    throw new Error(`${file === 'damaged' ? 'schedules.json' : 'claim.json'} is damaged`)
  if (file.cluster !== claim.cluster)
    throw new Error(`they are for cluster ${file.cluster}, but this host belongs to ${claim.cluster}`)
  return file
}

/**
 * Submits each due job and then records it as run. After a crash between the two, the job is due again, but
 * its journal prevents a second run.
 */
const submitDueJobs = async (options: SchedulerOptions, state: SchedulerState): Promise<Time | null> => {
  const { fire, pass, nextAt } = await options.queryDue()
  let fired = { ...(await readLastRunTimes(options.host)), ...pass }
  if (Object.keys(pass).length > 0) await writeLastRunTimes(options.host, fired)
  if (fire.length > 0 && (await isWaitingForK3s(options, state)))
    return options.now() + (options.pollIntervalMs ?? POLL_INTERVAL_MS)
  for (const { name, at } of fire) {
    await options.fire({ what: 'sched', schedule: name, at })
    fired = { ...fired, [name]: at }
    await writeLastRunTimes(options.host, fired)
  }
  return nextAt
}

/**
 * True while k3s is enabled but not yet running, for a few minutes at most. A failed or disabled k3s isn't
 * waited for.
 */
const isWaitingForK3s = async ({ host, now }: SchedulerOptions, state: SchedulerState): Promise<boolean> => {
  const { active, enabled } = await host.units.state(k3sUnitOf('server'))
  const isStarting = enabled && (active === 'activating' || active === 'inactive')
  state.startingSince = isStarting ? (state.startingSince ?? now()) : null
  return state.startingSince !== null && now() - state.startingSince < MAX_STARTUP_DEFERRAL_MS
}

/**
 * Runs after a successful step. After a scheduled snapshot, prunes that schedule's older snapshots. After a
 * scheduled snapshot or a step from the coordinator, deletes old rollback copies and old automatic
 * snapshots.
 */
const removeOldSnapshots = async (
  options: SchedulerOptions,
  finishedJob: ScheduledJob | null,
): Promise<void> => {
  if (finishedJob?.what === 'sched') await prune(options, finishedJob)
  const tidy =
    finishedJob === null || finishedJob.what === 'sched'
      ? await nextCleanupJob(options.host, options.now())
      : null
  if (tidy !== null) await options.fire(tidy)
}

const prune = async ({ host, fire, now }: SchedulerOptions, finishedJob: ScheduledJob): Promise<void> => {
  const file = await schedulesOf(host)
  const schedule: Schedule | undefined = file?.schedules.find(({ name }) => name === finishedJob.schedule)
  if (file === null || schedule === undefined) return
  const snapshots = await readAllSnapshots(host)
  for (const job of selectPruneJobs(snapshots, schedule, { cluster: file.cluster, now: now() }))
    await fire(job)
}
