export {
  type Omissions,
  type BackupMode,
  type Claim,
  type ClaimBinding,
  claimNameOf,
  DATABASE_LOG,
  discardedClaimSchema,
  type ClaimRef,
  type ClaimTemplate,
  LOAD_LABEL,
  MAX_MANIFEST_CHARS,
  type MovePass,
  moveTagOf,
  partialClaimOf,
  type PodCommand,
  restoredFolderOf,
  restoreProgressKeyOf,
  restoreProgressOf,
  type StepOfVolumes,
} from './claim.ts'
export { type ClaimOutcome } from './claim-outcome.ts'
export {
  contentsOfCopy,
  isRecordFile,
  planRepositoryCopy,
  REPOSITORY_COPIES_FOLDER,
  REPOSITORY_FILE_TYPES,
  REPOSITORY_PATH,
  repositoryFileAt,
  repositoryHashOf,
  type RepositoryListing,
  repositoryPathOf,
} from './repository.ts'
export {
  type BackupFile,
  type BackupFiles,
  type BackupPath,
  ClaimNameSchema,
  type ClusterVolumesResponse,
  type Volume,
  type VolumeMove,
  type VolumeRestore,
  type VolumeSelection,
} from './resources.ts'
export { RESTIC_VERSION, type ResticRelease, resticReleaseFor } from './restic-release.ts'
export type { PauseResult } from './pause.ts'
