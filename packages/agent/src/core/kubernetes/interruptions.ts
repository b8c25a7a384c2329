import type { InspectionParams, Interruption } from '@drover/protocol/inspections'
import * as z from 'zod'
import { LabelSelectorSchema, matchesSelector } from './label-selector.ts'
import { type Candidate, fitsOnAny, type PlacedPod, type PlacementNode } from './placement.ts'
import { isInstanceManager } from './stuck-drain.ts'
import { controllerOf, isDaemonSet, isLive, isServing, podNameOf, workloadOf } from './workload-pods.ts'

export const DisruptionBudgetSchema = z.object({
  metadata: z.object({ name: z.string(), namespace: z.string() }),
  spec: z.object({ selector: LabelSelectorSchema.optional() }),
  status: z.object({ disruptionsAllowed: z.number().default(0) }).prefault({}),
})

export const PersistentVolumeSchema = z.object({
  spec: z.object({
    claimRef: z.object({ namespace: z.string(), name: z.string() }).optional(),
    local: z.unknown().optional(),
    hostPath: z.unknown().optional(),
  }),
})

export type ClusterObjects = {
  readonly pods: readonly PlacedPod[]
  readonly nodes: readonly PlacementNode[]
  readonly budgets: readonly z.infer<typeof DisruptionBudgetSchema>[]
  readonly volumes: readonly z.infer<typeof PersistentVolumeSchema>[]
}

const LONG_GRACE_SECONDS = 300

/**
 * Names the workload, or the bare pod, that evicting this pod would interrupt. Longhorn's instance managers
 * are skipped, because Longhorn's volumes are reported instead.
 */
export const subjectOf = (pod: PlacedPod): string | null => {
  if (controllerOf(pod) === undefined) return `Pod ${podNameOf(pod)}`
  const workload = workloadOf(pod)
  return workload === null || isDaemonSet(workload) || isInstanceManager(podNameOf(pod)) ? null : workload
}

const budgetOf = ({ metadata }: PlacedPod, { budgets }: ClusterObjects): string | null =>
  budgets.find(
    ({ metadata: { namespace }, spec: { selector }, status }) =>
      status.disruptionsAllowed === 0 &&
      namespace === metadata.namespace &&
      selector !== undefined &&
      matchesSelector(metadata.labels, selector),
  )?.metadata.name ?? null

const hasLocalVolume = ({ metadata, spec }: PlacedPod, { volumes }: ClusterObjects): boolean =>
  spec.volumes.some(
    ({ persistentVolumeClaim: claim }) =>
      claim !== undefined &&
      volumes.some(
        ({ spec: { claimRef, local, hostPath } }) =>
          (local ?? hostPath) !== undefined &&
          claimRef?.namespace === metadata.namespace &&
          claimRef.name === claim.claimName,
      ),
  )

const obstacleOf = (
  pod: PlacedPod,
  objects: ClusterObjects,
  others: readonly Candidate[],
): Interruption['obstacle'] => {
  if (controllerOf(pod) === undefined) return 'no-controller'
  if (hasLocalVolume(pod, objects)) return 'local-volume'
  return fitsOnAny(pod, others) ? null : 'no-node'
}

const isAtRisk = ({ ready, readyHere, obstacle, budget, graceSeconds }: Interruption): boolean =>
  (ready > 0 && readyHere === ready) || (obstacle ?? budget ?? graceSeconds) !== null

/** Lists, for each of the Nodes, the workloads that would suffer from its drain or reboot, or hold it up. */
export const findInterruptions = (
  objects: ClusterObjects,
  { nodes, returns }: InspectionParams<'interruptions'>,
): readonly Interruption[] => {
  const live = objects.pods.filter(isLive)
  const byNode = Map.groupBy(live, ({ spec }) => spec.nodeName)
  const serving = Map.groupBy(live.filter(isServing), subjectOf)
  const all = objects.nodes.map((node) => ({ node, pods: byNode.get(node.metadata.name) ?? [] }))
  const targets = new Set(all.filter(({ node }) => nodes?.includes(node.metadata.name) ?? true))
  return [...targets].flatMap((target) => {
    const others = all.filter((other) => (returns ? other !== target : !targets.has(other)))
    return [...Map.groupBy(target.pods, subjectOf)]
      .flatMap(([name, pods]): Interruption[] => {
        const pod = pods.find(isServing) ?? pods[0]
        if (name === null || pod === undefined) return []
        const grace = pod.spec.terminationGracePeriodSeconds
        return [
          {
            name,
            node: target.node.metadata.name,
            ready: serving.get(name)?.length ?? 0,
            readyHere: pods.filter(isServing).length,
            obstacle: obstacleOf(pod, objects, others),
            budget: budgetOf(pod, objects),
            graceSeconds: grace > LONG_GRACE_SECONDS ? grace : null,
          },
        ]
      })
      .filter(isAtRisk)
  })
}
