import * as z from 'zod'
import { ClusterNameSchema, TimeSchema } from '../base/ids.ts'
import { ScheduleNameSchema } from '../schedule/schedule.ts'
import { SnapshotNameSchema } from '../backups/snapshot.ts'

/** One past or upcoming run of a snapshot schedule on a host. */
export const ScheduledJobResponseSchema = z
  .strictObject({
    cluster: ClusterNameSchema,
    host: z.string(),
    schedule: ScheduleNameSchema,
    planned: TimeSchema,
    state: z
      .enum(['due', 'done', 'failed', 'refused'])
      .describe('due: the next planned time; failed: also if it will be retried'),
    attempts: z.int().min(0).describe('how many attempts there were'),
    endedAt: TimeSchema.nullable().describe(
      "when the last attempt ended: by the host's clock for a snapshot, otherwise when it was reported",
    ),
    snapshot: SnapshotNameSchema.describe('the name of the snapshot'),
    message: z.string().nullable().describe('why the last attempt took no snapshot'),
  })
  .meta({ id: 'Firing' })
export type ScheduledJobResponse = z.infer<typeof ScheduledJobResponseSchema>
