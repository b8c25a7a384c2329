import * as z from 'zod'
import { ClusterNameSchema, Sha256Schema } from '../base/ids.ts'
import { objectNameSchema } from '../volumes/claim.ts'
import { REPOSITORY_FILE_PATTERN, REPOSITORY_FILE_TYPES, REPOSITORY_PATH } from '../volumes/repository.ts'
import {
  BackupFilesSchema,
  BackupPathSchema,
  ClusterVolumesSchema,
  FileRestoreSchema,
  RestoredFileSchema,
  VolumeMoveSchema,
  VolumeRestoreSchema,
  VolumeSelectionSchema,
} from '../volumes/resources.ts'
import { OPERATES_CLUSTER, READS_CLUSTER, RETURNS_FILE, RETURNS_PLAN, type Routes } from './route.ts'

const FileSchema = z.string().regex(REPOSITORY_FILE_PATTERN)

const READ_ERRORS = ['volume.busy', 'volume.failed', 'artifact.unknown'] as const

export const VOLUME_ROUTES = {
  'volume.list': {
    ...READS_CLUSTER,
    path: '/api/v1/clusters/:name/volumes',
    summary: "List a cluster's PersistentVolumeClaims with their backups",
    allowsWebSession: true,
    query: z.strictObject({
      refresh: z
        .literal('true')
        .optional()
        .describe('ask the cluster now; default: unless it was asked within a minute'),
    }),
    response: ClusterVolumesSchema,
    returns: 'The claims, and the deleted ones that have backups',
  },
  'volume.pods': {
    ...READS_CLUSTER,
    path: '/api/v1/clusters/:name/volumes/pods',
    summary: 'Check whether the pods of restored and moved volumes are ready',
    response: z.strictObject({
      groups: z.array(
        z.strictObject({
          claims: z.array(z.string()).readonly(),
          unready: z.string().nullable().describe('null if every pod is ready'),
          isUnused: z.literal(true).optional().describe('set if no pod uses the claims'),
        }),
      ),
      unreadyWorkloads: z
        .array(z.string())
        .optional()
        .describe(
          "the cluster's Deployments and StatefulSets that lack a ready pod, whichever claims they use",
        ),
      problems: z
        .array(z.strictObject({ name: z.string(), problem: z.string() }))
        .optional()
        .describe("why each of the first of those workloads isn't ready"),
    }),
    returns: 'The claims, grouped by their pods',
    errors: ['resource.conflict'],
  },
  'volume.backup': {
    ...OPERATES_CLUSTER,
    path: '/api/v1/clusters/:name/volumes/backup',
    summary: 'Back up volumes now',
    status: 202,
    body: VolumeSelectionSchema,
    response: z.strictObject({ queued: z.array(z.string()) }),
    returns: 'The claims whose backups are queued',
    errors: ['resource.conflict'],
  },
  'volume.restore': {
    ...RETURNS_PLAN,
    method: 'POST',
    path: '/api/v1/clusters/:name/volumes/restore',
    right: 'admin',
    about: 'cluster',
    summary: 'Plan the restore of volumes from their backups',
    allowsWebSession: true,
    params: { name: ClusterNameSchema },
    body: VolumeRestoreSchema,
    errors: ['resource.conflict', 'volume.busy', 'artifact.unknown'],
  },
  'volume.move': {
    ...RETURNS_PLAN,
    method: 'POST',
    path: '/api/v1/clusters/:name/volumes/move',
    right: 'admin',
    about: 'cluster',
    summary: 'Plan the move of volumes to other hosts',
    params: { name: ClusterNameSchema },
    body: VolumeMoveSchema,
    errors: ['resource.conflict', 'host.offline', 'copy.space', 'volume.busy', 'artifact.unknown'],
  },
  'volume.files': {
    method: 'GET',
    path: '/api/v1/clusters/:name/volumes/:namespace/:claim/files',
    right: 'admin',
    about: 'cluster',
    summary: "List a folder in a claim's backup",
    allowsWebSession: true,
    params: { name: ClusterNameSchema, namespace: objectNameSchema(), claim: objectNameSchema() },
    query: BackupPathSchema,
    response: BackupFilesSchema,
    returns: 'The file or folder, and its contents',
    errors: READ_ERRORS,
  },
  'volume.download': {
    method: 'GET',
    path: '/api/v1/clusters/:name/volumes/:namespace/:claim/download',
    right: 'admin',
    about: 'cluster',
    summary: "Download a file or a folder from a claim's backup",
    allowsWebSession: true,
    gives: 'file',
    params: { name: ClusterNameSchema, namespace: objectNameSchema(), claim: objectNameSchema() },
    query: BackupPathSchema,
    returns: 'The file, or the folder as a tar archive',
    media: 'application/octet-stream',
    errors: [...READ_ERRORS, 'resource.conflict'],
  },
  'volume.restore-file': {
    method: 'POST',
    path: '/api/v1/clusters/:name/volumes/:namespace/:claim/restore-file',
    right: 'admin',
    about: 'cluster',
    summary: "Put one file of a claim's backup back into its volume, and wait for that",
    params: { name: ClusterNameSchema, namespace: objectNameSchema(), claim: objectNameSchema() },
    body: FileRestoreSchema,
    response: RestoredFileSchema,
    returns: 'The file, and the backup that it came from',
    errors: [...READ_ERRORS, 'resource.conflict', 'host.offline', 'host.old-agent', 'volume.file-exists'],
  },
  'volume.accept': {
    method: 'POST',
    path: '/api/v1/clusters/:name/volumes/:namespace/:claim/accept',
    right: 'admin',
    about: 'cluster',
    summary:
      'Accept that a claim has shrunk, so that its full backups can expire, and delete its incomplete backups',
    params: { name: ClusterNameSchema, namespace: objectNameSchema(), claim: objectNameSchema() },
    response: z.strictObject({
      acceptedBytes: z.int().min(0).nullable().describe("null if the claim hadn't shrunk"),
      deleted: z.int().min(0).describe('the number of incomplete backups'),
    }),
    returns: 'What was accepted and deleted',
    errors: ['resource.conflict'],
  },
  'volume.delete-backups': {
    method: 'DELETE',
    path: '/api/v1/clusters/:name/volumes/:namespace/:claim/backups',
    right: 'admin',
    about: 'cluster',
    summary: "Delete all backups of a claim, and their copies; doesn't change the claim",
    params: { name: ClusterNameSchema, namespace: objectNameSchema(), claim: objectNameSchema() },
    response: z.strictObject({ deleted: z.int().min(0) }),
    returns: 'The number of deleted backups',
    errors: ['resource.conflict'],
  },
  'repository.list': {
    ...RETURNS_FILE,
    method: 'GET',
    path: `${REPOSITORY_PATH}/lists/:type`,
    right: 'ticket',
    summary: "List the files of a cluster's volume backups; for a host with an order that needs them",
    params: { type: z.enum(REPOSITORY_FILE_TYPES) },
    returns: 'The size of each file',
    errors: ['volume.busy'],
  },
  'repository.plan': {
    ...RETURNS_FILE,
    method: 'PUT',
    path: `${REPOSITORY_PATH}/plans/:position`,
    right: 'ticket',
    summary: "Compare a host's copy with these files, by the hash of its list of files, or else by that list",
    takes: 'file',
    bodyLimit: 67_108_864,
    params: { position: Sha256Schema },
    returns: 'The files to return, add and remove; null if the position is unknown and the body is null',
    errors: ['volume.busy'],
  },
  'repository.read': {
    ...RETURNS_FILE,
    method: 'GET',
    path: `${REPOSITORY_PATH}/files/:file`,
    right: 'ticket',
    summary: 'Download one of these files, or a range of it',
    params: { file: FileSchema },
    returns: 'The file',
    errors: ['volume.busy', 'volume.damaged'],
  },
  'repository.write': {
    method: 'PUT',
    path: `${REPOSITORY_PATH}/files/:file`,
    right: 'ticket',
    summary: 'Add one of these files, which must be named after its SHA-256',
    rate: 'download',
    takes: 'file',
    bodyLimit: 1_073_741_824,
    params: { file: FileSchema },
    response: z.strictObject({}),
    returns: 'The file is stored',
    errors: ['volume.busy', 'copy.damaged', 'copy.cut', 'copy.space'],
  },
} as const satisfies Routes
