import * as z from 'zod'
import { AgeRecipientSchema, BackupIdSchema } from '../backups/manifest.ts'
import { RecoveryKeyResponseSchema } from '../backups/recovery-keys.ts'
import { ClusterNameSchema, Sha256Schema } from '../ids.ts'
import { ListQuerySchema } from '../resources/list-query.ts'
import { SnapshotNameSchema } from '../snapshot.ts'
import type { Routes } from './route.ts'

/** The routes for recovery keys, and for the encrypted backups that they open. */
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
    method: 'GET',
    path: '/api/v1/clusters/:name/snapshots/:snapshot/archive',
    right: 'secret',
    about: 'cluster',
    summary: 'Download a backup as an age-encrypted tar',
    rate: 'download',
    gives: 'file',
    params: { name: ClusterNameSchema, snapshot: SnapshotNameSchema },
    returns: 'The archive',
    media: 'application/octet-stream',
    errors: ['copy.unknown', 'copy.damaged', 'copy.fetching', 'resource.conflict'],
  },
} as const satisfies Routes
