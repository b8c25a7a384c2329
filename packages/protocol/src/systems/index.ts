// What differs between hosts and between k3s releases: folders, mounts and features.
export { type K3sFeature, firstReleaseWith, OLDEST_ADOPTABLE_K3S, OLDEST_NEW_K3S } from './features.ts'
export {
  CGROUP_V1_ARG,
  evictionBytesOf,
  type EvictionThreshold,
  kubeletArgOf,
  mentionsCgroupV1Consent,
} from '../k3s/kubelet.ts'
export {
  BIN_FOLDERS,
  type BinFolder,
  FOLDER_LINKS,
  inBinFolder,
  type K3sFolders,
  k3sFoldersOf,
  KUBELET_FOLDER,
  MOUNT_DROP_INS,
  SYSTEM_FOLDERS,
  unusableFolderReason,
} from '../k3s/folders.ts'
export {
  CONTAINERD_SUBFOLDER,
  mentionsUserNamespaceGate,
  OLDEST_SYSTEMD,
  REQUIRED_SYSCTLS,
  unmetContainerRequirements,
  type UnmetRequirement,
  unmetStorageRequirements,
} from './requirements.ts'
export {
  K3S_LISTENERS,
  KERNEL_CMDLINE_FILES,
  KERNEL_MODULES,
  MAX_CLOCK_OFFSET_MS,
  MIN_FREE_DISK_MB,
  WEB_PORTS,
  OTHER_KUBERNETES,
  otherKubernetesAt,
  unmetControllers,
  unmetModules,
} from './machine-requirements.ts'
export { findMountOfPath, findMountsOfFolder, unescapeOctal } from './mount-info.ts'
export { PackageNamesSchema, SPEC_PACKAGES_FILE } from '../k3s/packages.ts'
