import * as z from 'zod'
import { canonicalJson, type Json } from '../base/json.ts'
import { DatastoreSchema } from '../base/datastore.ts'
import { parseCron } from './cron.ts'

/** A schedule's name, which becomes part of the names of its snapshots. */
export const ScheduleNameSchema = z
  .string()
  .regex(
    /^[a-z](?:[a-z0-9-]{0,22}[a-z0-9])?$/,
    'must be lower-case letters, digits and dashes, with no dash at either end, 24 characters at most',
  )

/** Five fields of cron: minute, hour, day of the month, month, weekday. */
export const CronSchema = z
  .string()
  .max(128)
  .refine(
    (text) => parseCron(text) !== null,
    'must be a cron expression with five fields, using numbers, ranges, lists and steps, and either a day of the month or a weekday, not both',
  )

/**
 * An IANA time zone name. Only the syntax is checked here, because checking that the zone exists needs the
 * time zone tables.
 */
export const TimeZoneSchema = z
  .string()
  .regex(
    /^[A-Za-z][A-Za-z0-9_+-]{0,30}(?:\/[A-Za-z0-9_+-]{1,31}){0,2}$/,
    'must be an IANA time zone such as UTC or Europe/Berlin',
  )

/**
 * A recurring job that a host runs on its own: when it runs, what it does, and how many good snapshots to
 * keep.
 */
export const ScheduleSchema = z.lazy(() =>
  z.strictObject({
    name: ScheduleNameSchema,
    cron: CronSchema,
    timeZone: TimeZoneSchema,
    offsetS: z
      .int()
      .min(0)
      .max(3600)
      .exactOptional()
      .describe('how much later than planned this host runs it; default: 0'),
    jitterS: z
      .int()
      .min(0)
      .max(3600)
      .describe("longest random delay; each run's delay follows from the host and the planned time"),
    kind: z.literal('snapshot.take'),
    params: z
      .strictObject({ datastore: DatastoreSchema })
      .describe('what is the same for every run; cluster, incarnation and name come from the host'),
    keep: z.int().min(1).max(64).describe('how many good snapshots stay on the host'),
  }),
)
export type Schedule = z.infer<typeof ScheduleSchema>

/** Serialises schedules canonically, for comparison. Returns null for an empty list. */
export const serializeSchedules = (schedules: readonly Schedule[]): string | null =>
  schedules.length === 0 ? null : canonicalJson(schedules as unknown as Json)
