import type { Json } from '@drover/protocol'
import {
  type InspectionParams,
  type InspectionReport,
  INSPECTIONS,
  type InspectionTopic,
  MAX_REPORT_BYTES,
} from '@drover/protocol/inspections'
import type { HostReader } from '../../host/host.ts'
import { DATASTORE_PATHS } from '../../host/read/datastore.ts'
import { readLogPosition } from '../../host/read/etcd-log.ts'
import { risksOf } from '../../core/kubernetes/longhorn.ts'
import { listLonghornObjects } from '../../host/read/longhorn.ts'
import { inspectLastBoot } from './last-boot.ts'
import { inspectNamespace } from './namespace.ts'
import { inspectNodeLabels } from './node-labels.ts'
import { inspectListeners } from './listeners.ts'
import { inspectServedPorts } from './served-ports.ts'
import { inspectDisplacedPods } from './displaced-pods.ts'
import { inspectHostLoss } from './host-loss.ts'
import { inspectInterruptions } from './interruptions.ts'
import { inspectRunningJobs } from './jobs.ts'
import { inspectLateWorkloads, inspectNodeWorkloads } from './node-workloads.ts'
import { inspectRestoredWorkloads } from './restored-workloads.ts'
import { inspectCrdUse, inspectDeprecatedRequests, inspectHelmObjects } from './api-use.ts'
import { inspectClaimHolders } from './claim-holders.ts'
import { inspectClaimManifest, inspectClaimUsers } from './claim-users.ts'
import { inspectTraefikValues } from './traefik-values.ts'
import { inspectUnreadyWorkloads } from './unready-workloads.ts'
import {
  inspectClaimPods,
  inspectClaims,
  inspectOtherFiles,
  inspectVolumeFolders,
  inspectVolumeRoom,
  inspectVolumeSize,
} from './volumes.ts'
import { inspectWorkloads } from './workloads.ts'

/** An inspector throws if it can't read what it needs. The error's message is shown to the user. */
const INSPECTORS: {
  readonly [T in InspectionTopic]: (
    host: HostReader,
    params: InspectionParams<T>,
  ) => Promise<InspectionReport<T>>
} = {
  interruptions: inspectInterruptions,
  'host-loss': inspectHostLoss,
  'running-jobs': inspectRunningJobs,
  'crd-use': inspectCrdUse,
  'deprecated-requests': inspectDeprecatedRequests,
  'helm-objects': inspectHelmObjects,
  'traefik-values': inspectTraefikValues,
  'displaced-pods': inspectDisplacedPods,
  'last-boot': inspectLastBoot,
  listeners: inspectListeners,
  'served-ports': inspectServedPorts,
  'longhorn-risks': async ({ kube }, { snapshotAt }) => risksOf(await listLonghornObjects(kube), snapshotAt),
  workloads: inspectWorkloads,
  'node-labels': inspectNodeLabels,
  'node-workloads': inspectNodeWorkloads,
  'late-workloads': inspectLateWorkloads,
  'restored-workloads': inspectRestoredWorkloads,
  'etcd-log': (host) => readLogPosition(host, DATASTORE_PATHS.wal),
  namespace: inspectNamespace,
  claims: inspectClaims,
  'claim-pods': inspectClaimPods,
  'claim-manifest': inspectClaimManifest,
  'claim-users': inspectClaimUsers,
  'claim-holders': inspectClaimHolders,
  'other-files': inspectOtherFiles,
  'unready-workloads': inspectUnreadyWorkloads,
  'volume-folders': inspectVolumeFolders,
  'volume-room': inspectVolumeRoom,
  'volume-size': inspectVolumeSize,
}

const isTopic = (name: string): name is InspectionTopic => Object.hasOwn(INSPECTIONS, name)

/** Answers one of the coordinator's questions about this server's cluster. */
export const inspectCluster = async (host: HostReader, topic: string, params: unknown): Promise<Json> => {
  if (!isTopic(topic)) throw new Error(`this Drover agent can't inspect ${topic}`)
  const inspect = INSPECTORS[topic] as (host: HostReader, params: unknown) => Promise<Json>
  const report = await inspect(host, INSPECTIONS[topic].params.parse(params))
  if (Buffer.byteLength(JSON.stringify(report)) > MAX_REPORT_BYTES) throw new Error('the report is too large')
  return report
}
