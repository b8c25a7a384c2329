export {
  BACKUP_MODES,
  type BackupMode,
  type Claim,
  claimNameOf,
  type ClaimRef,
  type ClaimTemplate,
  claimTemplateSchema,
  type MovePass,
  moveTagOf,
  type PodCommand,
  podCommandSchema,
  restoredFolderOf,
  restoreProgressKeyOf,
} from './claim.ts'
export {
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
  ClaimNameSchema,
  type ClusterVolumesResponse,
  type Volume,
  VOLUME_STATES,
  type VolumeMove,
  type VolumeRestore,
  type VolumeSelection,
} from './resources.ts'
export { RESTIC_VERSION, type ResticRelease, resticReleaseFor } from './restic-release.ts'
