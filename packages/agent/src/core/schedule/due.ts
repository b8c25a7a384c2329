import {
  type Cron,
  DAY_MS,
  type LocalTimeConverter,
  type Ms,
  nextCronTime,
  parseCron,
  previousCronTime,
  type Schedule,
  type Time,
} from '@drover/protocol'

/** The FNV-1a hash. It spreads values evenly and isn't cryptographic. */
const fnv1a = (text: string): number => {
  let hash = 0x811c9dc5
  for (const character of text) hash = Math.imul(hash ^ (character.codePointAt(0) ?? 0), 0x01000193) >>> 0
  return hash
}

/** Returns a scheduled job's deterministic delay in ms, which is less than `jitterS` seconds. */
export const jobJitterMs = (
  job: { readonly host: string; readonly name: string; readonly at: Time },
  jitterS: number,
): Ms => (jitterS === 0 ? 0 : fnv1a(`${job.host}/${job.name}/${String(job.at)}`) % (jitterS * 1000))

/**
 * The input for deciding which scheduled jobs are due: the schedules, the planned time of each one's last
 * run, and the host's clock.
 */
export type DueJobsInput = {
  readonly schedules: readonly Schedule[]
  /**
   * When the schedules were installed, in ms on the coordinator's clock. Jobs that would have been due before
   * then never run.
   */
  readonly since: Time
  readonly fired: Readonly<Record<string, Time>>
  readonly now: Time
  /** The host's ID, which seeds its jitter. */
  readonly host: string
  /** Returns the local-time converter for a time zone, or null if the zone is unknown. */
  readonly clockOf: (timeZone: string) => LocalTimeConverter | null
}

/**
 * `fire` lists the jobs to run now. `pass` gives, by schedule, a time to record as its last run without
 * running a job. `nextAt` is when to check again, or null for never.
 */
export type DueJobs = {
  readonly fire: readonly { readonly name: string; readonly at: Time }[]
  readonly pass: Readonly<Record<string, Time>>
  readonly nextAt: Time | null
}

type ScheduleDecision = {
  readonly fire: Time | null
  readonly pass: Time | null
  readonly nextAt: Time | null
}
const NEVER_DUE: ScheduleDecision = { fire: null, pass: null, nextAt: null }

type Timetable = {
  readonly before: (at: Time) => Time | null
  readonly after: (at: Time) => Time | null
  readonly delayed: (at: Time) => Time
}

const timetableOf = (schedule: Schedule, input: DueJobsInput): Timetable | null => {
  const cron: Cron | null = parseCron(schedule.cron)
  const clock = input.clockOf(schedule.timeZone)
  if (cron === null || clock === null) return null
  const { name, offsetS = 0, jitterS } = schedule
  return {
    before: (at) => previousCronTime(cron, clock, at),
    after: (at) => nextCronTime(cron, clock, at),
    delayed: (at) => at + offsetS * 1000 + jobJitterMs({ host: input.host, name, at }, jitterS),
  }
}

/** Returns when a schedule's next job after `at` starts: its cron time plus the host's offset and jitter. */
const nextRunTime = (timetable: Timetable, at: Time): Time | null => {
  const planned = timetable.after(at)
  return planned === null ? null : timetable.delayed(planned)
}

/**
 * Finds the latest cron time whose job is due, allowing for offset and jitter. That one run also covers any
 * earlier missed runs.
 */
const latestDueTime = (
  timetable: Timetable,
  base: Time,
  now: Time,
): { readonly fire: Time | null; readonly waiting: Time | null } => {
  let waiting: Time | null = null
  let planned = timetable.before(now)
  while (planned !== null && planned > base && timetable.delayed(planned) > now) {
    waiting = timetable.delayed(planned)
    planned = timetable.before(planned - 1)
  }
  return { fire: planned !== null && planned > base ? planned : null, waiting }
}

const evaluateSchedule = (schedule: Schedule, input: DueJobsInput): ScheduleDecision => {
  const { since, now } = input
  const timetable = timetableOf(schedule, input)
  if (timetable === null) return NEVER_DUE
  // Run nothing while the host's clock is more than a day before the schedule was installed. Such a clock
  // hasn't been set yet, as on a freshly booted board without a clock battery.
  if (now < since - DAY_MS) return { ...NEVER_DUE, nextAt: since }
  const base = Math.max(since, input.fired[schedule.name] ?? 0)
  // The last run is dated more than a day in the future, so the clock was wrong then. Resume the schedule
  // from now, without catching up, because earlier jobs may already have run.
  if (base > now + DAY_MS) return { fire: null, pass: now, nextAt: nextRunTime(timetable, now) }
  const { fire, waiting } = latestDueTime(timetable, base, now)
  return { fire, pass: null, nextAt: waiting ?? nextRunTime(timetable, Math.max(base, now)) }
}

/**
 * Decides which scheduled jobs are due. Missed runs are caught up with a single run. Setting the clock back
 * repeats nothing, because only times planned after the last run count.
 */
export const findDueJobs = (input: DueJobsInput): DueJobs => {
  const decisions = input.schedules.map((schedule) => ({
    name: schedule.name,
    ...evaluateSchedule(schedule, input),
  }))
  const times = decisions.flatMap(({ nextAt }) => nextAt ?? [])
  return {
    fire: decisions.flatMap(({ name, fire }) => (fire === null ? [] : [{ name, at: fire }])),
    pass: Object.fromEntries(decisions.flatMap(({ name, pass }) => (pass === null ? [] : [[name, pass]]))),
    nextAt: times.length === 0 ? null : Math.min(...times),
  }
}
