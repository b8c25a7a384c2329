// The rules for a spec's files, which the planner and the hosts share. It loads a YAML parser, so the
// resident Drover agent must not import it.
export {
  comparableDigest,
  isSameContent,
  renderRegistries,
  renderSecretOptions,
  secretFormatOf,
} from './content.ts'
export {
  componentConfigFolderOf,
  destinationFolderOf,
  fileDestinationError,
  K3S_CONFIG_FOLDER,
  registriesPathOf,
  SECRET_OPTIONS_PATH,
  standardPathOf,
} from './destination.ts'
export {
  type ExtractedFile,
  extractFileSecrets,
  extractRegistrySecrets,
  SECRET_OF_OPTION,
} from './extract-secrets.ts'
export { filesNamedBy, type NamedFile } from './named-files.ts'
export { type FileSpec, MAX_FILE_CHARS, type RegistriesSpec } from '../resources/file-spec.ts'
export {
  changedFilePaths,
  type FileOrder,
  type FoundFiles,
  needsRestartForFiles,
  writtenFilesOf,
} from '../k3s/spec-files.ts'
export { SHUTDOWN_KUBELET_PATH, shutdownSecondsIn } from './graceful-shutdown.ts'
export { isUsersKubeletDropIn, type KubeletSetting, kubeletSettingsIn } from './kubelet-settings.ts'
export { MEMORY_KUBELET_PATH, renderMemoryKubeletConfig, reservedMbIn } from './memory-reserve.ts'
export type { MemoryReserve } from '../planner/resolved-config.ts'
