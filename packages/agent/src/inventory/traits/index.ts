import type { HostTraits } from '@drover/protocol'
import { type CollectorContext, withTimeoutOrNull } from '../collector.ts'
import { readOtherK3sManagers } from '../read-existing-k3s.ts'
import { readForeignIngressClass, readLonghornVolumes, readStuckCharts } from './cluster.ts'
import { readGpuDrivers, readGpuPlugins, readGpus, readNvidiaRuntime } from './gpus.ts'
import { detectCloudProvider, readPageSizeKb } from './hardware.ts'
import {
  findOtherKubernetesInstalls,
  readDhcpRanges,
  readFapolicyd,
  readHostname,
  readLonghornPrerequisites,
  readNmCloudSetupUnits,
  readSelinux,
} from './software.ts'
import {
  findKernelCmdlineFile,
  readCgroupControllers,
  readInotifyLimits,
  readSwapMb,
  readZfsVersion,
} from './kernel.ts'
import { readFoundFiles } from './k3s-files.ts'
import {
  findReleasePinnedTemplates,
  readEditedManifests,
  readLocalPathVolumes,
  readOldK3sData,
} from './data-folder.ts'
import { findCgroupV1Consent } from './kubelet-settings.ts'
import { readContainerLimits } from './container.ts'
import { findReadOnlyInstallFolders, readBinFolder, readDataMount, readDiskMounts } from './mounts.ts'
import { readRunTmpfsUsage } from './run-folder.ts'

/**
 * Reads one optional detail (trait) of a host's inventory, such as its swap size. The detail is omitted if
 * this returns null or throws.
 */
export type TraitReader<K extends keyof HostTraits> = (
  tools: CollectorContext,
) => Promise<NonNullable<HostTraits[K]> | null>

/** A reader for each host trait in the protocol. */
const READERS: { readonly [K in keyof HostTraits]-?: TraitReader<K> } = {
  controllers: readCgroupControllers,
  bootLine: findKernelCmdlineFile,
  readOnly: findReadOnlyInstallFolders,
  data: readDataMount,
  mounts: readDiskMounts,
  binFolder: readBinFolder,
  cgroupV1AllowedBy: findCgroupV1Consent,
  container: readContainerLimits,
  zfs: readZfsVersion,
  fapolicyd: readFapolicyd,
  selinux: readSelinux,
  cloudSetup: readNmCloudSetupUnits,
  inotify: readInotifyLimits,
  swapMb: readSwapMb,
  hostname: readHostname,
  kubernetes: findOtherKubernetesInstalls,
  managers: readOtherK3sManagers,
  pinnedTemplates: findReleasePinnedTemplates,
  stuckCharts: readStuckCharts,
  foreignIngressClass: readForeignIngressClass,
  run: readRunTmpfsUsage,
  oldData: readOldK3sData,
  editedManifests: readEditedManifests,
  k3sFiles: readFoundFiles,
  volumeTools: readLonghornPrerequisites,
  dhcpRanges: readDhcpRanges,
  cloud: detectCloudProvider,
  gpus: readGpus,
  gpuDrivers: readGpuDrivers,
  gpuPlugins: readGpuPlugins,
  nvidia: readNvidiaRuntime,
  pageKb: readPageSizeKb,
  volumes: readLocalPathVolumes,
  longhornVolumes: readLonghornVolumes,
}

/**
 * Reads all optional details (traits) of the host's inventory, omitting any that take longer than a few
 * seconds.
 */
export const readHostTraits = async (tools: CollectorContext): Promise<HostTraits> => {
  const read = await Promise.all(
    Object.entries<(tools: CollectorContext) => Promise<unknown>>(READERS).map(
      async ([name, reader]) => [name, await withTimeoutOrNull(() => reader(tools))] as const,
    ),
  )
  return Object.fromEntries(read.filter(([, value]) => value !== null))
}
