import {
  type Cron,
  parseCron,
  plannedAfter,
  plannedBefore,
  type Schedule,
  type Time,
  type WallClock,
} from '@drover/protocol'
import { jitterOf } from './jitter.ts'

/**
 * The input for deciding which scheduled jobs are due: the schedules, the planned time of each one's last
 * run, and the host's clock.
 */
export type DueInput = {
  readonly schedules: readonly Schedule[]
  /**
   * When the schedules were installed, in ms on the coordinator's clock. Earlier planned times aren't caught
   * up.
   */
  readonly since: Time
  readonly fired: Readonly<Record<string, Time>>
  readonly now: Time
  /** The host's ID, which seeds its jitter. */
  readonly host: string
  /** Returns the wall clock of a time zone, or null if the zone is unknown. */
  readonly clockOf: (timeZone: string) => WallClock | null
}

/**
 * The jobs to run now, the planned times to record as done without running them, and when to check again
 * (null for never).
 */
export type Due = {
  readonly fire: readonly { readonly name: string; readonly at: Time }[]
  readonly pass: Readonly<Record<string, Time>>
  readonly nextAt: Time | null
}

const DAY = 86_400_000

type Answer = { readonly fire: Time | null; readonly pass: Time | null; readonly nextAt: Time | null }
const NEVER: Answer = { fire: null, pass: null, nextAt: null }

type Plan = {
  readonly before: (at: Time) => Time | null
  readonly after: (at: Time) => Time | null
  readonly delayed: (at: Time) => Time
}

const planOf = (schedule: Schedule, input: DueInput): Plan | null => {
  const cron: Cron | null = parseCron(schedule.cron)
  const clock = input.clockOf(schedule.timeZone)
  if (cron === null || clock === null) return null
  const { name, offsetS = 0, jitterS } = schedule
  return {
    before: (at) => plannedBefore(cron, clock, at),
    after: (at) => plannedAfter(cron, clock, at),
    delayed: (at) => at + offsetS * 1000 + jitterOf({ host: input.host, name, at }, jitterS),
  }
}

/** Returns the first planned time after `at`, including its offset and jitter. */
const nextOf = (plan: Plan, at: Time): Time | null => {
  const planned = plan.after(at)
  return planned === null ? null : plan.delayed(planned)
}

/**
 * Finds the latest planned time whose delay has elapsed. That one run also covers any earlier missed times.
 */
const latest = (
  plan: Plan,
  base: Time,
  now: Time,
): { readonly fire: Time | null; readonly waiting: Time | null } => {
  let waiting: Time | null = null
  let planned = plan.before(now)
  while (planned !== null && planned > base && plan.delayed(planned) > now) {
    waiting = plan.delayed(planned)
    planned = plan.before(planned - 1)
  }
  return { fire: planned !== null && planned > base ? planned : null, waiting }
}

const answer = (schedule: Schedule, input: DueInput): Answer => {
  const { since, now } = input
  const plan = planOf(schedule, input)
  if (plan === null) return NEVER
  // A clock far behind the schedule's install time hasn't been set yet, as on a freshly booted board without
  // a clock battery.
  if (now < since - DAY) return { ...NEVER, nextAt: since }
  const base = Math.max(since, input.fired[schedule.name] ?? 0)
  // The clock was far ahead at the last run. Restart from now, because earlier planned times may already have
  // run.
  if (base > now + DAY) return { fire: null, pass: now, nextAt: nextOf(plan, now) }
  const { fire, waiting } = latest(plan, base, now)
  return { fire, pass: null, nextAt: waiting ?? nextOf(plan, Math.max(base, now)) }
}

/**
 * Decides which scheduled jobs are due. Missed runs are caught up with a single run. Setting the clock back
 * repeats nothing, because only times planned after the last run count.
 */
export const due = (input: DueInput): Due => {
  const answers = input.schedules.map((schedule) => ({ name: schedule.name, ...answer(schedule, input) }))
  const times = answers.flatMap(({ nextAt }) => nextAt ?? [])
  return {
    fire: answers.flatMap(({ name, fire }) => (fire === null ? [] : [{ name, at: fire }])),
    pass: Object.fromEntries(answers.flatMap(({ name, pass }) => (pass === null ? [] : [[name, pass]]))),
    nextAt: times.length === 0 ? null : Math.min(...times),
  }
}
