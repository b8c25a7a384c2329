import * as z from 'zod'
import { Sha256Schema, type Time, TimeSchema } from '../base/ids.ts'
import { SnapshotSchema } from './snapshot.ts'

/** A backup is two files: an age-encrypted tar (the archive), and a signed manifest, which is written last. */
export const ARCHIVE_SUFFIX = '.tar.age'
export const MANIFEST_SUFFIX = '.manifest'
export const MAX_MANIFEST_BYTES = 32_768

/** The names of the files in a cluster's archive. */
export const CLUSTER_ARCHIVE_FILES = {
  instructions: 'RESTORE.txt',
  token: 'token',
  spec: 'spec.yaml',
  version: 'k3s-version',
  sqlite: 'state.db',
  etcd: 'etcd.db',
} as const

/** The public half of an X25519 age key. */
export const AgeRecipientSchema = z
  .string()
  .regex(/^age1[02-9ac-hj-np-z]{58}$/, 'must be an age public key, such as age-keygen prints: age1…')

/**
 * A backup's id: the UTC time of its data, and the start of the archive's SHA-256. The hash ensures that two
 * different archives never have the same id.
 */
export const BackupIdSchema = z.string().regex(/^\d{8}T\d{6}Z-[0-9a-f]{12}$/, "isn't the id of a backup")

/** Unknown fields are ignored, so that a later version can add some. */
export const BackupManifestSchema = z.object({
  format: z.literal(1),
  id: BackupIdSchema,
  installation: z
    .string()
    .regex(/^[0-9a-f]{16}$/)
    .describe('identifies the coordinator across key rotations and recoveries'),
  epoch: z.int().min(0),
  drover: z.string().max(64).describe('the version that wrote it'),
  createdAt: TimeSchema,
  bytes: z.int().min(0).describe('of the encrypted archive'),
  sha256: Sha256Schema.describe('of the encrypted archive'),
  recipients: z.array(AgeRecipientSchema).max(32).readonly().describe('the recovery keys that open it'),
  cluster: z
    .object({ uid: z.string().regex(/^[a-z0-9][a-z0-9.-]{0,127}$/), snapshot: SnapshotSchema })
    .nullable()
    .describe("null: it holds the coordinator's own state"),
})
export type BackupManifest = z.infer<typeof BackupManifestSchema>

/** A manifest whose signature was checked, and the exact text of its file. */
export type SignedManifest = { readonly manifest: BackupManifest; readonly text: string }

export const COORDINATOR_SERIES = 'coordinator'

/**
 * Names the series that a backup belongs to. The coordinator's backups form one series, and so do each
 * cluster's. A cluster's UID starts with the cluster's name.
 */
export const backupSeriesOf = ({ cluster }: Pick<BackupManifest, 'cluster'>): string =>
  cluster === null ? COORDINATOR_SERIES : `clusters/${cluster.uid}`

/** Returns when a backup's data was current. */
export const backupTimeOf = ({ cluster, createdAt }: Pick<BackupManifest, 'cluster' | 'createdAt'>): Time =>
  cluster?.snapshot.at ?? createdAt

/** Returns a backup's path in a target or in a host's folder of copies, without a suffix. */
export const backupPathOf = (manifest: BackupManifest): string =>
  `${manifest.installation}/${backupSeriesOf(manifest)}/${manifest.id}`

export const MAX_RECOVERY_KEYS = 16

export const RecoveryKeyResponseSchema = z.strictObject({
  recipient: AgeRecipientSchema.describe('the public half'),
  addedAt: TimeSchema,
  by: z.string(),
})
export type RecoveryKeyResponse = z.infer<typeof RecoveryKeyResponseSchema>

/** Presents a new recovery key to its owner: the key file's text, or the path that it was written to. */
export const formatNewRecoveryKey = (key: { readonly text: string } | { readonly file: string }): string =>
  `${
    'file' in key
      ? `Your recovery key is in ${key.file}. Drover has no copy of it.`
      : `This is your recovery key. Drover has no copy of it, and doesn't show it again:\n\n${key.text}`
  }
Keep it away from the coordinator's machine, for example in a password manager.
It opens every backup, and you need it to recover if that machine is lost.
`
