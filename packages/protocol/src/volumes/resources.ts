import * as z from 'zod'
import { ClusterNameSchema, NameSchema, TimeSchema } from '../base/ids.ts'
import { BACKUP_MODES, fileNameSchema, fileOutcomeSchema, objectNameSchema } from './claim.ts'

const VOLUME_STATES = [
  'saved',
  'pending',
  'failed',
  'shrunk',
  'unreliable',
  'lost',
  'deleted',
  'excluded',
  'not-covered',
] as const

const VolumeBackupSchema = z.strictObject({
  id: z.string().describe("the short ID of restic's snapshot"),
  at: TimeSchema,
  mode: z.enum(BACKUP_MODES),
  bytes: z.int().min(0),
  addedBytes: z.int().min(0).describe('what it added to the repository'),
  host: z.string().describe('where the volume was'),
  earlierClaim: z.boolean().describe('it is of a claim that had this name before'),
  requested: z.boolean().optional().describe('it was made on request, and not by the schedule'),
  liveDatabase: z
    .string()
    .nullable()
    .optional()
    .describe('the database whose files were copied while it ran; such a copy may not restore'),
  consistent: z
    .boolean()
    .optional()
    .describe("false: files were rewritten while it read them; absent: they weren't watched"),
  together: z.array(z.string()).readonly().optional().describe('the claims of its set, if it has several'),
  pauseMs: z.int().min(0).optional().describe('for the mode pause: how long the pods were paused'),
  whyLive: z.string().optional().describe("why it is a live copy, although the spec's mode was pause"),
})

const VolumeSchema = z
  .strictObject({
    name: z.string().describe('NAMESPACE/CLAIM'),
    state: z
      .enum(VOLUME_STATES)
      .describe(
        "pending: it awaits its first backup; shrunk: its newest backup is far smaller than the last full one; unreliable: its application may not restore from its newest backup; lost: the claim exists, and its data doesn't; deleted: only backups are left",
      ),
    reason: z.string().nullable(),
    host: z.string().nullable(),
    mode: z.enum(BACKUP_MODES).nullable(),
    progress: z.string().nullable().describe('set while its backup is queued or running'),
    backups: z.array(VolumeBackupSchema).readonly().describe('newest first'),
    defaultBackup: z.string().optional().describe('the ID of the backup that a restore takes'),
  })
  .meta({ id: 'Volume' })
export type Volume = z.infer<typeof VolumeSchema>

export const ClusterVolumesSchema = z
  .strictObject({
    cluster: ClusterNameSchema,
    error: z
      .string()
      .nullable()
      .describe("why the claims couldn't be read, so that the list may be outdated"),
    recovering: z.boolean().describe('the coordinator is fetching the backups from their copies'),
    fetchFailing: z.literal(true).optional().describe('no copy delivers; the coordinator keeps trying'),
    volumes: z.array(VolumeSchema).readonly(),
    copies: z
      .array(z.strictObject({ name: z.string(), current: z.boolean(), failing: z.boolean() }))
      .readonly()
      .describe('the hosts and targets that store a copy of all backups'),
  })
  .meta({ id: 'ClusterVolumes' })
export type ClusterVolumesResponse = z.infer<typeof ClusterVolumesSchema>

export const ClaimNameSchema = z
  .string()
  .max(317)
  .regex(/^[a-z0-9][a-z0-9-]*\/[a-z0-9][a-z0-9.-]*$/, 'must be NAMESPACE/CLAIM, such as shop/data-postgres-0')

export const VolumeSelectionSchema = z.strictObject({
  claims: z.array(ClaimNameSchema).min(1).max(1000).optional().describe('default: all'),
  namespace: objectNameSchema().optional(),
})
export type VolumeSelection = z.infer<typeof VolumeSelectionSchema>

const BackupIdSchema = z.string().regex(/^[0-9a-f]{8,64}$/, "must be a backup's ID, such as 4f2a9c1e")

export const BackupPathSchema = z.strictObject({
  backup: BackupIdSchema.optional().describe(
    'default: the one that a restore takes, or else the newest with the path',
  ),
  path: z
    .string()
    .max(4096)
    .regex(/^[^\0]*$/, 'must be a path inside the volume')
    .optional()
    .describe('inside the volume; default: its top folder'),
})
export type BackupPath = z.infer<typeof BackupPathSchema>

const BackupFileSchema = z.strictObject({
  path: z.string().describe('inside the volume'),
  type: z.enum(['file', 'folder', 'link', 'other']),
  bytes: z.int().min(0),
  modifiedAt: z.int(),
})
export type BackupFile = z.infer<typeof BackupFileSchema>

export const BackupFilesSchema = z
  .strictObject({
    backup: z.string(),
    at: TimeSchema.describe('when the backup was made'),
    entry: BackupFileSchema.describe('what is at the path'),
    files: z.array(BackupFileSchema).describe("a folder's contents, by name"),
    hasMore: z.boolean().describe('the folder has more entries than are listed'),
  })
  .meta({ id: 'BackupFiles' })
export type BackupFiles = z.infer<typeof BackupFilesSchema>

export const FileRestoreSchema = z.strictObject({
  backup: BackupIdSchema.optional().describe('default: the newest that has the file'),
  path: BackupPathSchema.shape.path.unwrap().describe('of a regular file inside the volume'),
  as: fileNameSchema().optional(),
  overwrite: z.boolean().optional().describe('replace a different file of that name'),
})
export type FileRestore = z.infer<typeof FileRestoreSchema>

export const RestoredFileSchema = BackupFilesSchema.pick({ backup: true, at: true, entry: true }).extend({
  outcome: fileOutcomeSchema(),
})
export type RestoredFile = z.infer<typeof RestoredFileSchema>

export const VolumeRestoreSchema = VolumeSelectionSchema.extend({
  lost: z.literal(true).optional().describe('only the claims whose data is lost'),
  backup: BackupIdSchema.optional().describe(
    "of one of the claims; the others get theirs of the same set. Default: each claim's defaultBackup",
  ),
  as: objectNameSchema().optional().describe('for one claim: a new claim beside it gets the data'),
  into: objectNameSchema()
    .optional()
    .describe('for one claim: an empty CSI or NFS claim in its namespace gets the data'),
  onto: NameSchema.optional().describe('the host that gets the data; default: where it is or was'),
  empty: z
    .literal(true)
    .optional()
    .describe('for named claims whose data is lost, instead of a backup: they get empty volumes'),
  partial: objectNameSchema()
    .optional()
    .describe('for one claim, instead of a backup: the claim that a failed load of its dump has left'),
})
export type VolumeRestore = z.infer<typeof VolumeRestoreSchema>

export const VolumeMoveSchema = VolumeSelectionSchema.extend({
  from: NameSchema.optional().describe('only the claims on this host'),
  onto: NameSchema.optional().describe('the host that gets the data; default: one where the pods fit'),
  maxStopMinutes: z
    .int()
    .min(1)
    .max(720)
    .optional()
    .describe('how long a workload may be stopped; default: 30'),
})
export type VolumeMove = z.infer<typeof VolumeMoveSchema>
