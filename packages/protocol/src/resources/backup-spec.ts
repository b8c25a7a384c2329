// The fields `snapshots` and `volumeBackups` of a cluster's spec.
import * as z from 'zod'
import { CronSchema, TimeZoneSchema } from '../schedule/schedule.ts'
import { parseCron } from '../schedule/cron.ts'
import { BACKUP_MODES, objectNameSchema, subfolderSchema } from '../volumes/claim.ts'
import { LabelsSchema } from './label-spec.ts'

const describePeriods = (periods: string): string =>
  `the coordinator also keeps the newest backup of each of this many ${periods} that have one`

const keepPeriods = (periods: string) =>
  z.int().min(0).max(1000).optional().describe(describePeriods(periods))

export const SnapshotsSchema = z.strictObject({
  schedule: CronSchema.default('0 */6 * * *').describe(
    'when each server takes a snapshot: minute, hour, day of the month, month, weekday',
  ),
  timeZone: TimeZoneSchema.default('UTC').describe("the schedule's IANA time zone, such as Europe/Berlin"),
  keep: z.int().min(1).max(64).default(8).describe('how many good scheduled snapshots each server retains'),
  keepHourly: keepPeriods('hours'),
  keepDaily: keepPeriods('days').unwrap().default(7).describe(describePeriods('days')),
  keepWeekly: keepPeriods('weeks'),
  keepMonthly: keepPeriods('months'),
})

const ClaimSelectorSchema = z.strictObject({
  namespace: objectNameSchema().optional().describe("the claims' namespace; default: any"),
  name: objectNameSchema().optional().describe("the claim's name; default: any"),
  labels: LabelsSchema.optional().describe('labels that the claims must have'),
})

const podCommand = (meaning: string) => z.string().min(1).max(2000).optional().describe(meaning)

const MIN_INTERVAL_MINUTES = 5

const hasShortInterval = (text: string): boolean => {
  const { minutes = [], hours = [] } = parseCron(text) ?? {}
  const times = [...hours, ...hours.map((hour) => hour + 24)]
    .flatMap((hour) => minutes.map((minute) => 60 * hour + minute))
    .toSorted((a, b) => a - b)
  return times.some((time, at) => time - (times[at - 1] ?? -Infinity) < MIN_INTERVAL_MINUTES)
}

const ClaimScheduleSchema = CronSchema.refine(
  (text) => !hasShortInterval(text),
  'must leave five minutes between backups, as "*/5 * * * *" does',
).optional()

const DATABASE_SCHEDULE = '*/15 * * * *'

/** The settings that the databases and a single claim can both have. */
const CLAIM_SETTINGS = {
  schedule: ClaimScheduleSchema.describe('when they are backed up; default: like other claims of their kind'),
  maxPauseSeconds: z
    .number()
    .min(0.1)
    .max(60)
    .optional()
    .describe('for the mode pause: if it would take longer, a live copy is made instead; default: 1'),
  dailyBudgetGb: z
    .number()
    .min(0.1)
    .max(100_000)
    .optional()
    .describe(
      'what all backups may write to one disk in a day, before the frequent ones get rarer; default: a tenth of the disk, and at least 5',
    ),
}

const VolumeSettingsSchema = z.strictObject({
  include: z
    .array(ClaimSelectorSchema)
    .min(1)
    .max(64)
    .optional()
    .describe('the claims to back up; default: all'),
  exclude: z.array(ClaimSelectorSchema).max(64).optional().describe('the claims to leave out'),
  csi: z
    .boolean()
    .default(true)
    .describe("false: leave out the CSI volumes that one host mounts, such as Longhorn's"),
  shared: z
    .array(ClaimSelectorSchema)
    .max(64)
    .optional()
    .describe('the NFS and ReadWriteMany claims to back up; false: none; default: all'),
  folders: z
    .array(
      z
        .string()
        .max(1024)
        .regex(/^(?:\/(?!\.\.?(?:\/|$))[^/\n]+)+\/?$/, 'must be an absolute path below /, such as /mnt/data'),
    )
    .max(64)
    .optional()
    .describe("other folders than k3s's whose volumes may be read; only an admin can add one"),
  excludeCaches: z
    .boolean()
    .default(true)
    .describe('leave out the contents of folders that have a CACHEDIR.TAG'),
  databases: z
    .strictObject({
      mode: z
        .enum(['pause', 'live'])
        .default('pause')
        .describe('as for a claim; it also applies to any claim whose files are changing'),
      ...CLAIM_SETTINGS,
      schedule: ClaimScheduleSchema.describe(
        `when they are backed up; default: volumeBackups.schedule, or else ${DATABASE_SCHEDULE}`,
      ),
    })
    .prefault({})
    .describe('the defaults for claims that hold a database which Drover recognises'),
  claims: z
    .array(
      ClaimSelectorSchema.extend({
        mode: z
          .enum(BACKUP_MODES)
          .optional()
          .describe(
            "live: copy the files in use; dump: store a command's output; stop: stop the workload meanwhile; pause: copy the files as of one instant",
          ),
        ...CLAIM_SETTINGS,
        excludeFolders: z
          .array(subfolderSchema())
          .max(32)
          .optional()
          .describe('folders inside the volume whose contents are left out, such as cache/transcodes'),
        dump: podCommand(
          "a shell command in the claim's pod that prints the data, such as pg_dumpall -U postgres",
        ),
        restore: podCommand('a shell command there that reads the dump, such as psql -U postgres'),
        container: objectNameSchema()
          .optional()
          .describe('where they run; default: the first that mounts the claim'),
        maxStopMinutes: z
          .int()
          .min(1)
          .max(720)
          .optional()
          .describe(
            'for the mode stop: when the backup fails and the workload is started again; default: 30',
          ),
      }),
    )
    .max(64)
    .optional()
    .describe('how claims are backed up; the first match applies; default: live, except for databases'),
  schedule: CronSchema.optional().describe("when volumes are backed up; default: the snapshots' schedule"),
  timeZone: TimeZoneSchema.optional().describe("the schedule's IANA time zone; default: the snapshots'"),
  keep: z
    .int()
    .min(1)
    .max(64)
    .optional()
    .describe("how many backups of each claim are kept; default: the snapshots'"),
  keepHourly: keepPeriods('hours'),
  keepDaily: keepPeriods('days'),
  keepWeekly: keepPeriods('weeks'),
  keepMonthly: keepPeriods('months'),
})

/** A schedule that the user has given all volumes applies to the databases too. */
export const VolumeBackupsSchema = VolumeSettingsSchema.overwrite((settings) =>
  settings.schedule === undefined
    ? {
        ...settings,
        databases: { ...settings.databases, schedule: settings.databases.schedule ?? DATABASE_SCHEDULE },
      }
    : settings,
)
