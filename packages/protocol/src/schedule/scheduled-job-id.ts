import { type OrderId, OrderIdSchema, type Time } from '../base/ids.ts'

/**
 * The jobs that a host starts on its own: `sched` takes a scheduled snapshot, `prune` deletes one, and `tidy`
 * removes old snapshots and rollback copies from earlier cluster changes.
 */
type ScheduledJobKind = 'sched' | 'prune' | 'tidy'
/** Identifies one scheduled job. `at` is its planned time, in whole minutes. */
export type ScheduledJob = { readonly what: ScheduledJobKind; readonly schedule: string; readonly at: Time }

const JOB_ID_PATTERN =
  /^(sched|prune|tidy)-([a-z](?:[a-z0-9-]{0,22}[a-z0-9])?)-(\d{4})(\d\d)(\d\d)t(\d\d)(\d\d)z$/

/** Formats a planned time for use in names, such as `20261121t1800z`. */
export const formatCompactTime = (at: Time): string =>
  `${new Date(at).toISOString().slice(0, 16).replaceAll(/[-:]/g, '').toLowerCase()}z`

/**
 * Returns the id under which a host records a scheduled job. The id is deterministic, which prevents the job
 * from running twice.
 */
export const scheduledJobId = ({ what, schedule, at }: ScheduledJob): OrderId =>
  OrderIdSchema.parse(`${what}-${schedule}-${formatCompactTime(at)}`)

/** Parses the id of a scheduled job. Returns null for the id of a step that the coordinator sent. */
export const parseScheduledJobId = (id: string): ScheduledJob | null => {
  const found = JOB_ID_PATTERN.exec(id)
  if (found === null) return null
  const [, what, schedule = '', ...numbers] = found
  const [year = 0, month = 1, day = 1, hour = 0, minute = 0] = numbers.map(Number)
  return { what: what as ScheduledJobKind, schedule, at: Date.UTC(year, month - 1, day, hour, minute) }
}
