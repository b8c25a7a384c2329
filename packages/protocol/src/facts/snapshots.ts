import * as z from 'zod'
import { indexSnapshotsByName, MAX_REPORTED_SNAPSHOTS, SnapshotFactSchema } from '../backups/snapshot.ts'
import { defineFactWithView } from './define-fact.ts'
import { TimeSchema } from '../base/ids.ts'
import { ScheduleNameSchema } from '../schedule/schedule.ts'

/**
 * The complete snapshots on the host, newest first. Planner rules use only those that the host's token can
 * decrypt.
 */
export const snapshotsFact = defineFactWithView({
  schema: z.lazy(() => z.array(SnapshotFactSchema).max(MAX_REPORTED_SNAPSHOTS).readonly()),
  bare: [],
  view: indexSnapshotsByName,
})

const ScheduleFactSchema = z.lazy(() =>
  z.strictObject({
    text: z.string().max(8192).describe('its schedules as canonical JSON'),
    fired: z
      .record(ScheduleNameSchema, TimeSchema)
      .describe('the planned time that each schedule fired last'),
  }),
)

/** The snapshot schedules stored on the host. Planner rules see only their text. */
export const snapshotScheduleFact = defineFactWithView({
  schema: ScheduleFactSchema.nullable(),
  bare: null,
  view: (reported): string | null => reported?.text ?? null,
})

/**
 * A fingerprint of the copies of backups on the host, or null if it has none. When it changes, the
 * coordinator asks for their list. No plan depends on it.
 */
export const backupCopiesFact = defineFactWithView({
  schema: z.lazy(() => z.string().max(64).nullable()),
  bare: null,
  view: (): null => null,
})
