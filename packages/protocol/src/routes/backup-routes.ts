import * as z from 'zod'
import { AgeRecipientSchema, BackupIdSchema, RecoveryKeyResponseSchema } from '../backups/manifest.ts'
import { ClusterNameSchema, Sha256Schema } from '../base/ids.ts'
import { ListQuerySchema } from '../resources/list-query.ts'
import { SnapshotNameSchema } from '../backups/snapshot.ts'
import { OPERATES_CLUSTER, READS_CLUSTER, RETURNS_FILE, type Routes } from './route.ts'
import { BackupStatusSchema } from '../backups/status.ts'
import { BackupUploadStatusSchema } from '../backups/layout.ts'
import { HOST_COPY_FILES_PATH } from '../backups/host-copies.ts'
import { BackupHostsBodySchema, BackupHostsSchema } from '../resources/backup-hosts.ts'
import { ClusterDrillsSchema, DrillRequestSchema, RunningDrillSchema } from '../backups/drills.ts'

/** The routes for recovery keys, and for the encrypted backups that those keys decrypt. */
export const ARCHIVE_ROUTES = {
  'recovery-key.list': {
    method: 'GET',
    path: '/api/v1/recovery-keys',
    right: 'admin',
    about: 'site',
    summary: 'List the public halves of the recovery keys',
    query: ListQuerySchema,
    response: z.array(RecoveryKeyResponseSchema),
    returns: 'The keys, oldest first',
  },
  'recovery-key.create': {
    method: 'POST',
    path: '/api/v1/recovery-keys',
    right: 'admin',
    about: 'site',
    summary: 'Create a recovery key, which opens all backups',
    status: 201,
    returnsSecret: true,
    response: z.strictObject({
      ...RecoveryKeyResponseSchema.shape,
      text: z.string().describe("an age identity file with the secret half, which isn't stored"),
    }),
    returns: 'The key',
    errors: ['resource.conflict'],
  },
  'recovery-key.add': {
    method: 'PUT',
    path: '/api/v1/recovery-keys/:recipient',
    right: 'admin',
    about: 'site',
    summary: 'Add the public half of an age key as a recovery key',
    params: { recipient: AgeRecipientSchema },
    response: RecoveryKeyResponseSchema,
    returns: 'The key',
    errors: ['resource.conflict'],
  },
  'recovery-key.remove': {
    method: 'DELETE',
    path: '/api/v1/recovery-keys/:recipient',
    right: 'admin',
    about: 'site',
    summary: 'Stop encrypting new backups to a recovery key, unless it is the last one',
    params: { recipient: AgeRecipientSchema },
    response: RecoveryKeyResponseSchema,
    returns: 'The removed key',
    errors: ['resource.unknown', 'resource.conflict'],
  },
  'archive.manifest': {
    method: 'GET',
    path: '/api/v1/clusters/:name/snapshots/:snapshot/manifest',
    right: 'secret',
    about: 'cluster',
    summary: 'Get the signed manifest of a backup',
    params: { name: ClusterNameSchema, snapshot: SnapshotNameSchema },
    response: z.strictObject({
      id: BackupIdSchema,
      bytes: z.int().min(0).describe('of the encrypted archive'),
      sha256: Sha256Schema.describe('of the encrypted archive'),
      recipients: z.array(AgeRecipientSchema).describe('the recovery keys that open it'),
      text: z.string().describe('the manifest file'),
    }),
    returns: 'The manifest',
    errors: ['copy.unknown', 'copy.damaged', 'copy.fetching', 'resource.conflict'],
  },
  'archive.download': {
    ...RETURNS_FILE,
    method: 'GET',
    path: '/api/v1/clusters/:name/snapshots/:snapshot/archive',
    right: 'secret',
    about: 'cluster',
    summary: 'Download a backup as an age-encrypted tar',
    params: { name: ClusterNameSchema, snapshot: SnapshotNameSchema },
    returns: 'The archive',
    errors: ['copy.unknown', 'copy.damaged', 'copy.fetching', 'resource.conflict'],
  },
} as const satisfies Routes

const BackupStatusQuerySchema = ListQuerySchema.extend({
  cluster: ClusterNameSchema.optional().describe('only the backups of clusters with this name'),
  only: z.enum(['coordinator']).optional().describe("only the coordinator's own backups"),
})

export const BACKUP_STATUS_ROUTES = {
  'backup-status.list': {
    method: 'GET',
    path: '/api/v1/backup-status',
    right: 'read',
    about: 'snapshot',
    summary: 'List where each backup is, and what the loss of a host or of the site would cost',
    allowsWebSession: true,
    query: BackupStatusQuerySchema,
    response: z.array(BackupStatusSchema),
    returns: 'One entry for each cluster, and one for the coordinator',
  },
} as const satisfies Routes

export const BACKUP_HOST_ROUTES = {
  'backup-host.list': {
    method: 'GET',
    path: '/api/v1/backup-hosts',
    right: 'read',
    about: 'site',
    summary: 'List the hosts that store copies of backups',
    response: BackupHostsSchema,
    returns: 'The settings and the hosts',
  },
  'backup-host.set': {
    method: 'PUT',
    path: '/api/v1/backup-hosts',
    right: 'admin',
    about: 'site',
    summary: 'Choose or exclude the hosts that store copies; omitted fields stay as they are',
    body: BackupHostsBodySchema,
    response: BackupHostsSchema,
    returns: 'The settings and the hosts',
    errors: ['resource.unknown'],
  },
  'backup-host.fetch': {
    ...RETURNS_FILE,
    method: 'GET',
    path: `${HOST_COPY_FILES_PATH}/:sha256`,
    right: 'ticket',
    summary:
      "Download an encrypted backup or a file of the coordinator's release; for the host that stores it",
    params: { sha256: Sha256Schema },
    returns: 'The file',
    errors: ['copy.unknown'],
  },
  'backup-host.return': {
    method: 'PUT',
    path: `${HOST_COPY_FILES_PATH}/:sha256`,
    right: 'ticket',
    summary: 'Upload a copy of an encrypted backup; for the host that was asked for it',
    rate: 'copy',
    takes: 'file',
    bodyLimit: 1_099_511_627_776,
    params: { sha256: Sha256Schema },
    response: BackupUploadStatusSchema,
    returns: "The upload's progress",
    errors: ['copy.range', 'copy.cut'],
  },
} as const satisfies Routes

export const DRILL_ROUTES = {
  'drill.read': {
    ...READS_CLUSTER,
    path: '/api/v1/clusters/:name/drills',
    summary: "Get the state of a cluster's restore drills",
    allowsWebSession: true,
    response: ClusterDrillsSchema,
    returns: 'The running drill, the last result and the last proved restore',
  },
  'drill.start': {
    ...OPERATES_CLUSTER,
    path: '/api/v1/clusters/:name/drills',
    summary: "Start a restore drill; doesn't change the cluster",
    status: 202,
    body: DrillRequestSchema,
    response: RunningDrillSchema,
    returns: 'The drill, which may be one that was already running for the same backup',
    errors: ['copy.unknown', 'resource.conflict'],
  },
  'drill.fetch': {
    method: 'GET',
    path: '/snapshots/copies/:cluster/:snapshot/drill',
    right: 'ticket',
    summary: 'Download the snapshot of a restore drill; for the host that runs it',
    rate: 'copy',
    gives: 'file',
    params: { cluster: ClusterNameSchema, snapshot: SnapshotNameSchema },
    returns: 'The snapshot',
    media: 'application/octet-stream',
  },
} as const satisfies Routes
