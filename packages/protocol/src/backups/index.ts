export {
  AgeRecipientSchema,
  ARCHIVE_SUFFIX,
  type BackupManifest,
  BackupIdSchema,
  BackupManifestSchema,
  backupPathOf,
  backupSeriesOf,
  backupTimeOf,
  CLUSTER_ARCHIVE_FILES,
  COORDINATOR_SERIES,
  MANIFEST_SUFFIX,
  MAX_MANIFEST_BYTES,
  type SignedManifest,
} from './manifest.ts'
export { type RetentionPolicy, RetentionPolicySchema } from './retention-policy.ts'
