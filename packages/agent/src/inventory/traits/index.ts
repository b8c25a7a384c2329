import type { HostTraits } from '@drover/protocol'
import type { CollectorTools } from '../collector.ts'
import { inTime } from '../in-time.ts'
import { readRunningManagers } from '../read-existing.ts'
import { readStuckCharts } from './charts.ts'
import { readCloud } from './cloud.ts'
import { readDhcpRanges } from './dhcp.ts'
import { readGpus, readNvidia, readPageKb } from './gpu.ts'
import { readBootLine, readControllers, readInotify, readSwap } from './kernel.ts'
import { readLonghornVolumes } from './longhorn.ts'
import { readEditedManifests } from './manifests.ts'
import { readDataMount, readReadOnly } from './mounts.ts'
import { readOldData } from './old-data.ts'
import { readRun } from './run-folder.ts'
import { readCloudSetup, readHostname, readKubernetes, readSelinux } from './software.ts'
import { readPinnedTemplates } from './templates.ts'
import { readVolumeTools } from './volume-tools.ts'
import { readVolumes } from './volumes.ts'

/** Reads one host trait. The trait is omitted if this returns null or throws. */
export type TraitReader<K extends keyof HostTraits> = (
  tools: CollectorTools,
) => Promise<NonNullable<HostTraits[K]> | null>

/** A reader for each host trait in the protocol. */
const READERS: { readonly [K in keyof HostTraits]-?: TraitReader<K> } = {
  controllers: readControllers,
  bootLine: readBootLine,
  readOnly: readReadOnly,
  data: readDataMount,
  selinux: readSelinux,
  cloudSetup: readCloudSetup,
  inotify: readInotify,
  swapMb: readSwap,
  hostname: readHostname,
  kubernetes: readKubernetes,
  managers: readRunningManagers,
  pinnedTemplates: readPinnedTemplates,
  stuckCharts: readStuckCharts,
  run: readRun,
  oldData: readOldData,
  editedManifests: readEditedManifests,
  volumeTools: readVolumeTools,
  dhcpRanges: readDhcpRanges,
  cloud: readCloud,
  gpus: readGpus,
  nvidia: readNvidia,
  pageKb: readPageKb,
  volumes: readVolumes,
  longhornVolumes: readLonghornVolumes,
}

/** Reads all host traits, omitting any that take longer than a few seconds. */
export const readTraits = async (tools: CollectorTools): Promise<HostTraits> => {
  const read = await Promise.all(
    Object.entries<(tools: CollectorTools) => Promise<unknown>>(READERS).map(
      async ([name, reader]) => [name, await inTime(() => reader(tools))] as const,
    ),
  )
  return Object.fromEntries(read.filter(([, value]) => value !== null))
}
