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
export { formatNewRecoveryKey, MAX_RECOVERY_KEYS, type RecoveryKeyResponse } from './recovery-keys.ts'
export { type RetentionPolicy, RetentionPolicySchema } from './retention-policy.ts'
