import * as z from 'zod'
import { TimeSchema } from '../base/ids.ts'
import { SnapshotSchema } from './snapshot.ts'
import { DrillResultSchema } from './drills.ts'
import { TARGET_KINDS } from './target.ts'

export const BACKUP_LOCATION_KINDS = ['coordinator', 'host', ...TARGET_KINDS] as const

const PlaceSchema = z.strictObject({
  kind: z.enum(BACKUP_LOCATION_KINDS),
  name: z.string(),
  onCoordinatorDisk: z
    .literal(true)
    .exactOptional()
    .describe("set for a folder on any disk of the coordinator's machine, which isn't off-site"),
})

const ListedBackupSchema = z.strictObject({
  name: z.string().describe("the snapshot's name; for the coordinator, the id"),
  id: z.string().nullable().describe('null: it still has the format of Drover 0.4'),
  at: TimeSchema.describe('when its data was current'),
  bytes: z.int().min(0),
  snapshot: SnapshotSchema.nullable().describe("null: it holds the coordinator's own state"),
  locations: z.array(PlaceSchema).describe('where its intact copies are'),
})
export type ListedBackup = z.infer<typeof ListedBackupSchema>

const LocationStatusSchema = PlaceSchema.extend({
  state: z.enum(['current', 'behind', 'failing']).describe('behind: it lacks the newest backup'),
  backups: z.int().min(0),
  newestAt: TimeSchema.nullable(),
  error: z.string().nullable().describe('why it fails, with the next step'),
})
export type LocationStatus = z.infer<typeof LocationStatusSchema>

const DataLossSchema = z.strictObject({
  loses: z
    .enum(['nothing', 'changes', 'everything'])
    .describe('changes: those since `restoresTo`; everything: all objects, or all data of a volume'),
  restoresTo: TimeSchema.nullable().describe('the time of the newest data that survives and can be opened'),
  byHand: z.boolean().describe("no backup of the coordinator survives, so Drover can't do the restore"),
  lacksKey: z.boolean().describe('a newer copy survives, but no recovery key opens it'),
})
export type DataLoss = z.infer<typeof DataLossSchema>

const VolumeLossSchema = z.strictObject({
  name: z.string().describe('NAMESPACE/CLAIM'),
  backupAt: TimeSchema.nullable().describe('the backup that a restore would take now; null: there is none'),
  restoresTo: TimeSchema.nullable().describe('the same after the loss; null: all its data is lost'),
  liveDatabase: z
    .string()
    .nullable()
    .describe('set if that backup has the files of a running database, and may not restore'),
})
export type VolumeLoss = z.infer<typeof VolumeLossSchema>

/** `loses` and `restoresTo` give the worst among the objects and the volumes. */
export const LossSchema = DataLossSchema.extend({
  objects: DataLossSchema.optional().describe("the same for the cluster's objects alone"),
  volumes: z.array(VolumeLossSchema).optional().describe('the volumes that lose data, the worst first'),
})

const HostLossSchema = LossSchema.extend({
  host: z.string().nullable().describe("null: nothing is lost, or the coordinator's machine is no host"),
  isCoordinator: z.boolean().describe("it is the coordinator's machine"),
  uncounted: z.array(z.string()).optional().describe('data that may be lost too, as text'),
})

/** The backups of one cluster, or of the coordinator, and what they protect against. */
export const BackupStatusSchema = z
  .strictObject({
    cluster: z.string().nullable().describe("null: the coordinator's own state"),
    earlierCluster: z.literal(true).optional().describe('the name now belongs to another cluster'),
    backups: z.array(ListedBackupSchema).describe('newest first'),
    newest: z.string().nullable().describe('the name of the newest backup whose date is credible'),
    locations: z.array(LocationStatusSchema).describe('those that hold its backups, or should'),
    exposure: z
      .strictObject({
        host: HostLossSchema.describe('the worst loss of any one machine'),
        site: LossSchema.describe('the loss of everything except the targets'),
      })
      .nullable()
      .describe('what would be lost now; null: the cluster was deleted'),
    lastDrill: DrillResultSchema.nullable(),
    lastProved: DrillResultSchema.nullable().describe('the last drill that passed'),
    summary: z.array(z.strictObject({ label: z.string(), text: z.string() })).describe('the same as text'),
  })
  .meta({ id: 'BackupStatus' })
export type BackupStatus = z.infer<typeof BackupStatusSchema>
