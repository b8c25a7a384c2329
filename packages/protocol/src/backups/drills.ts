import * as z from 'zod'
import { ClusterNameSchema, TimeSchema } from '../base/ids.ts'
import { SnapshotNameSchema } from './snapshot.ts'
import { BackupIdSchema } from './manifest.ts'

/** The name of the coordinator's own disk among the locations of a backup. */
export const COORDINATOR_LOCATION = 'coordinator'

export const DrillsSpecSchema = z.strictObject({
  every: z
    .string()
    .regex(/^[1-9][0-9]{0,2}[hd]$/, 'must be a number of hours or days, such as 12h or 30d')
    .default('7d')
    .describe('the time between two restore drills'),
})

export const DrillRequestSchema = z.strictObject({
  backup: z
    .union([BackupIdSchema, SnapshotNameSchema])
    .optional()
    .describe("a backup's id, or the name of its snapshot; default: the newest"),
  from: z
    .string()
    .min(1)
    .max(100)
    .optional()
    .describe('a target, a host or `coordinator`; default: the furthest location'),
})
export type DrillRequest = z.infer<typeof DrillRequestSchema>

const subject = {
  id: z.string().describe('identifies the drill'),
  backup: z.string().describe("the backup's id"),
  snapshot: z.string(),
  takenAt: TimeSchema.describe('when the snapshot was taken'),
  location: z.string().describe('where the backup is read: a target, a host or `coordinator`'),
}

export const DrillResultSchema = z
  .strictObject({
    ...subject,
    outcome: z
      .enum(['passed', 'failed', 'skipped'])
      .describe("skipped: the drill, or its test of the volumes, couldn't run, which proves nothing"),
    reason: z.string().nullable().describe('why it failed or was skipped'),
    at: TimeSchema.describe('when it ended'),
    durationMs: z.int().min(0),
    host: z.string().nullable().describe('the server that ran it'),
    objects: z.int().min(0).nullable().describe('in the restored datastore'),
    volume: z.string().optional().describe('the claim of whose backup a sample was restored and compared'),
    recordedObjects: z.int().min(0).describe('when the snapshot was taken'),
  })
  .meta({ id: 'DrillResult' })
export type DrillResult = z.infer<typeof DrillResultSchema>

export const RunningDrillSchema = z
  .strictObject({ ...subject, progress: z.string() })
  .meta({ id: 'RunningDrill' })
export type RunningDrill = z.infer<typeof RunningDrillSchema>

export const ClusterDrillsSchema = z
  .strictObject({
    cluster: ClusterNameSchema,
    running: RunningDrillSchema.nullable(),
    last: DrillResultSchema.nullable(),
    lastProved: DrillResultSchema.nullable().describe('the last drill that passed'),
    dueAt: TimeSchema.nullable().describe('null: drills are turned off, or there is no backup'),
  })
  .meta({ id: 'ClusterDrills' })
export type ClusterDrills = z.infer<typeof ClusterDrillsSchema>
