import type { InspectionParams, InspectionReport, Interruption } from '@drover/protocol/inspections'
import {
  DisruptionBudgetSchema,
  findInterruptions,
  PersistentVolumeSchema,
} from '../../core/kubernetes/interruptions.ts'
import { longhornVolumes, volumesWithLastReplicaOn } from '../../core/kubernetes/longhorn.ts'
import { PlacedPodSchema, PlacementNodeSchema } from '../../core/kubernetes/placement.ts'
import type { HostReader } from '../../host/host.ts'
import { createClusterApi } from '../../host/read/addons/cluster-api.ts'
import { readLonghornObjects } from '../../host/read/longhorn.ts'
import { runningPodsQuery } from '../../host/read/workload-pods.ts'
import { takeFitting } from './report-budget.ts'

const findLastReplicas = async (
  host: HostReader,
  nodes: readonly string[],
): Promise<readonly Interruption[]> => {
  const lists = await readLonghornObjects(host.kube)
  const volumes = lists === null ? [] : longhornVolumes(lists)
  const rest = { ready: 0, readyHere: 0, obstacle: 'last-replica', budget: null, graceSeconds: null } as const
  return nodes.flatMap((node) =>
    volumesWithLastReplicaOn(volumes, node).map((name) => ({ name, node, ...rest })),
  )
}

/** Single replicas are the most common entry, and the first to be left out of a long report. */
const isRoutine = ({ ready, obstacle, budget }: Interruption): boolean =>
  ready === 1 && (obstacle ?? budget) === null

/** Reports what a drain or reboot of Nodes would interrupt. */
export const inspectInterruptions = async (
  host: HostReader,
  params: InspectionParams<'interruptions'>,
): Promise<InspectionReport<'interruptions'>> => {
  const api = createClusterApi(host)
  const [pods, nodes, budgets, volumes] = await Promise.all([
    api.list(`/api/v1/pods?${runningPodsQuery()}`, PlacedPodSchema),
    api.list('/api/v1/nodes', PlacementNodeSchema),
    api.list('/apis/policy/v1/poddisruptionbudgets', DisruptionBudgetSchema),
    api.list('/api/v1/persistentvolumes', PersistentVolumeSchema),
  ])
  const all = [
    ...(await findLastReplicas(host, params.nodes ?? nodes.map(({ metadata }) => metadata.name))),
    ...findInterruptions({ pods, nodes, budgets, volumes }, params),
  ].toSorted((a, b) => Number(isRoutine(a)) - Number(isRoutine(b)))
  const items = takeFitting(all)
  return { items, omitted: all.length - items.length }
}
