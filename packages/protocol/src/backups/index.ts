export {
  type ClusterDrills,
  COORDINATOR_LOCATION,
  type DrillRequest,
  type DrillResult,
  DrillResultSchema,
  type RunningDrill,
} from './drills.ts'
export {
  AgeRecipientSchema,
  ARCHIVE_SUFFIX,
  type BackupManifest,
  BackupManifestSchema,
  backupPathOf,
  backupSeriesOf,
  backupTimeOf,
  CLUSTER_ARCHIVE_FILES,
  COORDINATOR_SERIES,
  MANIFEST_SUFFIX,
  MAX_MANIFEST_BYTES,
  type SignedManifest,
  formatNewRecoveryKey,
  MAX_RECOVERY_KEYS,
  type RecoveryKeyResponse,
} from './manifest.ts'
export {
  BACKUP_LOCATION_KINDS,
  type BackupStatus,
  type DataLoss,
  type ListedBackup,
  type LocationStatus,
  type VolumeLoss,
} from './status.ts'
export {
  type BackupFetchResponse,
  RETENTION_RULES,
  type RetentionEntry,
  type RetentionReason,
  type RetentionPolicy,
} from './retention.ts'
export {
  s3AddressFromEnv,
  type S3Credentials,
  s3CredentialsFrom,
  S3CredentialsSchema,
} from './s3-credentials.ts'
export {
  type BackupTarget,
  BackupTargetSchema,
  DEFAULT_TARGET_RETENTION,
  NewTargetSchema,
  S3EndpointSchema,
  S3RegionSchema,
  TARGET_KINDS,
  type TargetChange,
  TargetChangeSchema,
  type TargetKind,
  targetKindOf,
  targetLabelOf,
  type TargetResponse,
  TargetUrlSchema,
} from './target.ts'
