import type { InspectionParams, InspectionReport } from '@drover/protocol/inspections'
import { WorkloadPodSchema, workloadOf } from '../../core/kubernetes/workload-pods.ts'
import { truncateText } from '../../core/text.ts'
import { workloadNameOf } from '../../core/volumes/claim-workloads.ts'
import type { HostReader } from '../../host/host.ts'
import { createClusterApi } from '../../host/read/addons/cluster-api.ts'
import { listWorkloads } from '../../host/read/scalable-workloads.ts'
import { explainMissingPods, runningPodsQuery } from '../../host/read/workload-pods.ts'

/** Each explanation is a request to the API. */
const MAX_EXPLAINED = 30

/** The names aren't cut, because a missing one would pass for ready. Too many make the inspection fail. */
export const inspectUnreadyWorkloads = async (
  host: HostReader,
  { explains }: InspectionParams<'unready-workloads'>,
): Promise<InspectionReport<'unready-workloads'>> => {
  const names = (await listWorkloads(host))
    .filter(({ spec, status }) => status.availableReplicas < spec.replicas)
    .map(workloadNameOf)
  if (explains !== true || names.length === 0) return { names }
  const api = createClusterApi(host)
  const pods = Map.groupBy(
    await api.list(`/api/v1/pods?${runningPodsQuery()}`, WorkloadPodSchema),
    workloadOf,
  )
  const problems = await Promise.all(
    names.slice(0, MAX_EXPLAINED).map(async (name) => ({
      name,
      problem: truncateText(await explainMissingPods(api, name, pods.get(name) ?? []), 400),
    })),
  )
  return { names, problems }
}
