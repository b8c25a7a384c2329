import {
  type Firing,
  type OrderReport,
  readFiringId,
  type Schedule,
  type Time,
  unitOf,
} from '@drover/protocol'
import type { Due } from '../core/schedule/due.ts'
import type { Tried } from '../core/schedule/retry.ts'
import { toPrune } from '../core/schedule/to-prune.ts'
import type { HostWriter } from '../host/host.ts'
import { readClaim } from '../host/read/k3s-marks.ts'
import { readAllSnapshots } from '../host/read/snapshots.ts'
import { readFired, writeFired } from './fired-file.ts'
import { markDamagedSnapshots } from './mark-damaged.ts'
import { createRetries, type Retries } from './retries.ts'
import { readSchedules, SCHEDULES, type ScheduleFile } from './schedule-file.ts'
import { tidyFiring } from './tidy-firing.ts'

/** Dependencies of the scheduler. */
export type SchedulerOptions = {
  readonly host: HostWriter
  /**
   * Asks a child process which jobs are due, because time zone data is too large for a long-running process.
   */
  readonly ask: () => Promise<Due>
  /** Submits a scheduled job to the executor. It is durable on resolve. */
  readonly fire: (firing: Firing) => Promise<void>
  /** Returns the journaled attempts of a scheduled job, or null if there are none. */
  readonly tried: (firing: Firing) => Tried | null
  /** The host's wall clock, in Unix ms. */
  readonly now: () => Time
  readonly onTrouble: (text: string) => void
  /** The max interval between polls of the clock and the schedule file. */
  readonly lookEveryMs?: number
}

/** Runs the host's scheduled jobs until stopped. */
export type Scheduler = {
  readonly start: () => void
  /**
   * Polls immediately after an order ends. Prunes old snapshots after a successful job, and schedules a retry
   * after a failed one.
   */
  readonly ended: (report: OrderReport) => void
  readonly stop: () => void
}

const LOOK_MS = 15_000
const AGAIN_MS = 60_000
/** If the clock jumps back by more than this, the due jobs are recomputed. */
const BACK_MS = 5_000
/**
 * How long a job may be deferred while k3s starts, such as after a boot. A snapshot taken before k3s is up
 * isn't consistent.
 */
const START_MS = 600_000

type State = {
  timer: NodeJS.Timeout | undefined
  stopped: boolean
  looking: boolean
  owed: boolean
  seen: string
  nextAt: Time | null
  lastNow: Time
  startingSince: Time | null
  readonly retries: Retries
}

/**
 * Creates a scheduler, which does nothing until `start`. It polls frequently, because the wall clock can be
 * changed at any time.
 */
export const createScheduler = (options: SchedulerOptions): Scheduler => {
  const retries = createRetries({
    tried: options.tried,
    fire: options.fire,
    isPutOff: () => isPutOff(options, state),
  })
  const state: State = {
    timer: undefined,
    stopped: false,
    looking: false,
    owed: false,
    seen: '',
    nextAt: null,
    lastNow: 0,
    startingSince: null,
    retries,
  }
  const look = (): void => {
    clearTimeout(state.timer)
    state.owed = true
    if (state.looking || state.stopped) return
    state.looking = true
    void run()
  }
  const run = async (): Promise<void> => {
    while (state.owed && !state.stopped) {
      state.owed = false
      await lookAt(options, state).catch((error: unknown) => {
        state.nextAt = options.now() + AGAIN_MS
        options.onTrouble(`schedules on this host: ${error instanceof Error ? error.message : String(error)}`)
      })
    }
    state.looking = false
    if (!state.stopped) state.timer = setTimeout(look, waitMs(options, state))
  }
  const ended = (report: OrderReport): void => {
    const firing = readFiringId(report.order)
    if (firing?.what === 'sched' && report.state === 'failed') retries.failed()
    look()
    markDamagedSnapshots(options.host, report).catch((error: unknown) =>
      options.onTrouble(`couldn't check the snapshots: ${String(error)}`),
    )
    if (report.state === 'done')
      removeOld(options, firing).catch((error: unknown) =>
        options.onTrouble(`couldn't remove old snapshots: ${String(error)}`),
      )
  }
  return {
    start: look,
    ended,
    stop: () => {
      state.stopped = true
      clearTimeout(state.timer)
    },
  }
}

const waitMs = ({ now, lookEveryMs = LOOK_MS }: SchedulerOptions, { nextAt }: State): number =>
  nextAt === null ? lookEveryMs : Math.max(0, Math.min(lookEveryMs, nextAt - now()))

const lookAt = async (options: SchedulerOptions, state: State): Promise<void> => {
  await lookOnce(options, state)
  await state.retries.look(options.now(), async () => firedOf(options.host))
}

/** The scheduled time of the last job of each schedule that the host currently has. */
const firedOf = async (host: HostWriter): Promise<Readonly<Record<string, Time>>> => {
  const [file, fired] = await Promise.all([schedulesOf(host), readFired(host)])
  return Object.fromEntries(
    (file?.schedules ?? []).flatMap(({ name }) => (fired[name] === undefined ? [] : [[name, fired[name]]])),
  )
}

/** Spawns the child only if the file changed, the clock went back or a job is due. */
const lookOnce = async (options: SchedulerOptions, state: State): Promise<void> => {
  const { host } = options
  const stat = await host.files.stat(SCHEDULES)
  const seen = stat === null ? '' : `${String(stat.modifiedMs)} ${String(stat.bytes)}`
  const now = options.now()
  const isBack = now < state.lastNow - BACK_MS
  const isDue = state.nextAt !== null && now >= state.nextAt
  state.lastNow = now
  if (seen === state.seen && !isBack && !isDue) return
  const file = seen === '' ? null : await schedulesOf(host)
  state.nextAt = file === null ? null : await fireDue(options, state)
  state.seen = seen
}

/**
 * Returns the schedules of the host's own cluster. Throws if they are corrupt or belong to another cluster.
 */
const schedulesOf = async (host: HostWriter): Promise<ScheduleFile | null> => {
  const [file, claim] = await Promise.all([readSchedules(host), readClaim(host)])
  if (file === null || claim === null) return null
  if (file === 'damaged' || claim === 'damaged')
    throw new Error(`${file === 'damaged' ? 'schedules.json' : 'claim.json'} is damaged`)
  if (file.cluster !== claim.cluster)
    throw new Error(`they are for cluster ${file.cluster}, but this host belongs to ${claim.cluster}`)
  return file
}

/**
 * A job is journaled before it is recorded as run. After a crash in between it is due again, and the journal
 * prevents a second run.
 */
const fireDue = async (options: SchedulerOptions, state: State): Promise<Time | null> => {
  const { fire, pass, nextAt } = await options.ask()
  let fired = { ...(await readFired(options.host)), ...pass }
  if (Object.keys(pass).length > 0) await writeFired(options.host, fired)
  if (fire.length > 0 && (await isPutOff(options, state)))
    return options.now() + (options.lookEveryMs ?? LOOK_MS)
  for (const { name, at } of fire) {
    await options.fire({ what: 'sched', schedule: name, at })
    fired = { ...fired, [name]: at }
    await writeFired(options.host, fired)
  }
  return nextAt
}

/**
 * True while k3s is enabled but not yet running, for a few minutes at most. A failed or disabled k3s isn't
 * waited for.
 */
const isPutOff = async ({ host, now }: SchedulerOptions, state: State): Promise<boolean> => {
  const { active, enabled } = await host.units.state(unitOf('server'))
  const isComing = enabled && (active === 'activating' || active === 'inactive')
  state.startingSince = isComing ? (state.startingSince ?? now()) : null
  return state.startingSince !== null && now() - state.startingSince < START_MS
}

/**
 * After a successful job, prunes its schedule's older snapshots. After that or any coordinator order, also
 * removes old pre-change snapshots and rollback copies.
 */
const removeOld = async (options: SchedulerOptions, ended: Firing | null): Promise<void> => {
  if (ended?.what === 'sched') await prune(options, ended)
  const tidy = ended === null || ended.what === 'sched' ? await tidyFiring(options.host, options.now()) : null
  if (tidy !== null) await options.fire(tidy)
}

const prune = async ({ host, fire, now }: SchedulerOptions, made: Firing): Promise<void> => {
  const file = await schedulesOf(host)
  const schedule: Schedule | undefined = file?.schedules.find(({ name }) => name === made.schedule)
  if (file === null || schedule === undefined) return
  const snapshots = await readAllSnapshots(host)
  for (const firing of toPrune(snapshots, schedule, { cluster: file.cluster, now: now() })) await fire(firing)
}
