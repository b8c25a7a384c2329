import {
  type InspectionParams,
  type InspectionReport,
  LOSS_OUTCOMES,
  MAX_REPORT_BYTES,
} from '@drover/protocol/inspections'
import { forbidsTwoCopies, StrategySchema } from '../../core/failover/silent-node.ts'
import { findLosses, LossNodeSchema } from '../../core/kubernetes/host-loss.ts'
import { jobOf, JobPodSchema } from '../../core/kubernetes/jobs.ts'
import { longhornVolumes } from '../../core/kubernetes/longhorn.ts'
import { BoundVolumeSchema } from '../../core/kubernetes/volume-homes.ts'
import type { HostReader } from '../../host/host.ts'
import { ApiUnavailableError } from '../../host/kube.ts'
import { type ClusterApi, createClusterApi } from '../../host/read/addons/cluster-api.ts'
import { readFailoverTiming } from '../../host/read/failover-timing.ts'
import { readLonghornObjects } from '../../host/read/longhorn.ts'
import { runningPodsQuery } from '../../host/read/workload-pods.ts'
import { listJobs } from './jobs.ts'
import { takeFitting } from './report-budget.ts'

type Report = InspectionReport<'host-loss'>

/** Ranks DNS and ingress first, and workloads that still have a ready pod elsewhere last. */
const rankOf = ({ service, readyElsewhere, outcome }: Report['workloads'][number]): number =>
  LOSS_OUTCOMES.indexOf(outcome) +
  LOSS_OUTCOMES.length * (Number(service === null) + Number(readyElsewhere > 0))

const readEarlyEviction = async (host: HostReader, api: ClusterApi) => {
  const timing = await readFailoverTiming(host)
  if (timing === null) return null
  const spared = (await api.list('/apis/apps/v1/deployments', StrategySchema))
    .filter(forbidsTwoCopies)
    .map(({ metadata }) => `Deployment ${metadata.namespace}/${metadata.name}`)
  return { seconds: timing.evictSeconds - timing.notReadySeconds, spared: new Set(spared) }
}

/**
 * Reports what would stop if the given Nodes were lost. Volumes may use at most half of the report's size
 * limit.
 */
export const inspectHostLoss = async (
  host: HostReader,
  params: InspectionParams<'host-loss'>,
): Promise<Report> => {
  const api = createClusterApi(host)
  const [pods, nodes, volumes, lists] = await Promise.all([
    api.list(`/api/v1/pods?${runningPodsQuery()}`, JobPodSchema),
    api.list('/api/v1/nodes', LossNodeSchema),
    api.list('/api/v1/persistentvolumes', BoundVolumeSchema),
    readLonghornObjects(host.kube),
  ])
  if (lists === null) throw new ApiUnavailableError("the Kubernetes API doesn't list Longhorn's volumes")
  const jobs = pods.some((pod) => jobOf(pod) !== null) ? await listJobs(api) : []
  const earlyEviction = await readEarlyEviction(host, api)
  const longhorn = longhornVolumes(lists)
  const all = findLosses({ pods, nodes, volumes, jobs, longhorn, earlyEviction }, params)
  const fixed = { notReady: all.notReady, volumes: takeFitting(all.volumes, MAX_REPORT_BYTES / 2) }
  const sorted = all.workloads.toSorted((a, b) => rankOf(a) - rankOf(b))
  const workloads = takeFitting(sorted, JSON.stringify(fixed).length)
  return {
    ...fixed,
    workloads,
    omitted: {
      workloads: sorted.length - workloads.length,
      volumes: all.volumes.length - fixed.volumes.length,
    },
  }
}
