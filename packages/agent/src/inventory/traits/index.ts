import type { HostTraits } from '@drover/protocol'
import type { CollectorContext } from '../collector.ts'
import { withTimeoutOrNull } from '../with-timeout.ts'
import { readOtherK3sManagers } from '../read-existing-k3s.ts'
import { readStuckCharts } from './charts.ts'
import { detectCloudProvider } from './cloud.ts'
import { readDhcpRanges } from './dhcp.ts'
import { readGpus, readNvidiaRuntime, readPageSizeKb } from './gpu.ts'
import { readForeignIngressClass } from './ingress-class.ts'
import {
  findKernelCmdlineFile,
  readCgroupControllers,
  readInotifyLimits,
  readSwapMb,
  readZfsVersion,
} from './kernel.ts'
import { readFoundFiles } from './k3s-files.ts'
import { readLonghornVolumes } from './longhorn.ts'
import { readEditedManifests } from './manifests.ts'
import { findCgroupV1Consent } from './kubelet-settings.ts'
import { readContainerLimits } from './container.ts'
import { readFapolicyd } from './fapolicyd.ts'
import { readBinFolder, readDataMount, readDiskMounts, findReadOnlyInstallFolders } from './mounts.ts'
import { readOldK3sData } from './old-data.ts'
import { readRunTmpfsUsage } from './run-folder.ts'
import { readNmCloudSetupUnits, readHostname, findOtherKubernetesInstalls, readSelinux } from './software.ts'
import { findReleasePinnedTemplates } from './templates.ts'
import { readLonghornPrerequisites } from './volume-tools.ts'
import { readLocalPathVolumes } from './volumes.ts'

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
