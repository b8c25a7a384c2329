import type { InspectionParams, RestoredWorkloads } from '@drover/protocol/inspections'
import {
  countRestoredPods,
  isBack,
  mayLackVolume,
  type RestoredCluster,
  type RestoredPod,
  RestoredPodSchema,
} from '../../core/kubernetes/restored-pods.ts'
import { isServing, parseWorkloadName, podNameOf, workloadOf } from '../../core/kubernetes/workload-pods.ts'
import { truncateText } from '../../core/text.ts'
import type { HostReader } from '../../host/host.ts'
import { type ClusterApi, createClusterApi } from '../../host/read/addons/cluster-api.ts'
import { readClaim } from '../../host/read/k3s-markers.ts'
import { readSnapshotWorkloads } from '../../host/read/snapshot-workloads.ts'
import { explainMissingPods, readDesiredReplicas, runningPodsQuery } from '../../host/read/workload-pods.ts'

type Gap = ReturnType<typeof countRestoredPods> & {
  readonly name: string
  readonly pods: readonly RestoredPod[]
}

const MAX_EXPLAINED = 3
/** Two such lists fit into a report. */
const MAX_LISTED = 60

const explain = async (
  api: ClusterApi,
  { name, pods, ready, expected }: Gap,
  cluster: RestoredCluster,
): Promise<string> => {
  const unreported = pods.find((pod) => isServing(pod) && !isBack(pod, cluster))
  const cause =
    unreported === undefined
      ? await explainMissingPods(api, name, pods)
      : `${unreported.spec.nodeName ?? ''} hasn't reported on ${podNameOf(unreported)} since the restore`
  return truncateText(`has ${String(ready)} of ${String(expected)} pods ready (${cause})`, 300)
}

const describe = (
  api: ClusterApi,
  gaps: readonly Gap[],
  cluster: RestoredCluster,
): Promise<RestoredWorkloads['late']> =>
  Promise.all(
    gaps.slice(0, MAX_LISTED).map(async (gap, at) => ({
      name: gap.name,
      problem: at < MAX_EXPLAINED ? await explain(api, gap, cluster) : '',
    })),
  )

const findGaps = async (
  api: ClusterApi,
  readyInSnapshot: Readonly<Record<string, number>>,
  cluster: RestoredCluster,
): Promise<readonly Gap[]> => {
  const all = Map.groupBy(await api.list(`/api/v1/pods?${runningPodsQuery()}`, RestoredPodSchema), workloadOf)
  const gaps: Gap[] = []
  for (const [name, wasReady] of Object.entries(readyInSnapshot)) {
    const pods = all.get(name) ?? []
    if (pods.filter((pod) => isBack(pod, cluster)).length >= wasReady) continue
    const desired = await readDesiredReplicas(api, name, pods)
    const counts = countRestoredPods({ name, wasReady, desired }, pods, cluster)
    if (counts.ready < counts.expected) gaps.push({ name, pods, ...counts })
  }
  return gaps
}

/** Reports the workloads that have fewer ready pods than in the snapshot that this server has restored. */
export const inspectRestoredWorkloads = async (
  host: HostReader,
  params: InspectionParams<'restored-workloads'>,
): Promise<RestoredWorkloads | null> => {
  const snapshot = await readSnapshotWorkloads(host)
  if (snapshot === null || snapshot.incarnation !== (await readClaim(host))?.incarnation) return null
  const api = createClusterApi(host)
  const cluster = { ...params, revision: snapshot.revision }
  const gaps = await findGaps(api, snapshot.ready, cluster)
  // Any application may depend on a database whose volume is restored only after this run.
  const lacksVolumes = gaps.some(({ pods }) => pods.some((pod) => mayLackVolume(pod, cluster)))
  const isAwaited = ({ name, ready, possible }: Gap): boolean =>
    ready < possible && (!lacksVolumes || parseWorkloadName(name).namespace === 'kube-system')
  return {
    late: await describe(api, gaps.filter(isAwaited), cluster),
    stranded: await describe(
      api,
      gaps.filter((gap) => !isAwaited(gap)),
      cluster,
    ),
  }
}
