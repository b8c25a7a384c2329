import * as z from 'zod'

const labels = z.record(z.string(), z.string()).default({})
const count = z.number().default(0)

export const MetadataSchema = z.lazy(() =>
  z.object({
    name: z.string(),
    namespace: z.string().default(''),
    uid: z.string().default(''),
    generation: count,
    creationTimestamp: z.string().default(''),
    deletionTimestamp: z.string().optional(),
    labels,
    annotations: labels,
  }),
)
export type Metadata = z.infer<typeof MetadataSchema>

export const ConditionsSchema = z.lazy(() =>
  z.array(z.object({ type: z.string(), status: z.string(), message: z.string().default('') })).default([]),
)

export const SelectorSchema = z.lazy(() => z.object({ matchLabels: labels }).prefault({}))

/** The fields of a Deployment, StatefulSet or DaemonSet that show how far its rollout is. */
export const WorkloadSchema = z.lazy(() =>
  z.object({
    metadata: MetadataSchema,
    spec: z.object({
      replicas: z.number().default(1),
      paused: z.boolean().default(false),
      selector: SelectorSchema,
      updateStrategy: z
        .object({ type: z.string().default(''), rollingUpdate: z.object({ partition: count }).prefault({}) })
        .prefault({}),
    }),
    status: z
      .object({
        observedGeneration: count,
        replicas: count,
        updatedReplicas: count,
        availableReplicas: count,
        desiredNumberScheduled: count,
        updatedNumberScheduled: count,
        numberAvailable: count,
        conditions: ConditionsSchema,
      })
      .prefault({}),
  }),
)

export const WORKLOAD_KINDS = ['Deployment', 'StatefulSet', 'DaemonSet'] as const
export type Workload = z.infer<typeof WorkloadSchema> & { readonly kind: (typeof WORKLOAD_KINDS)[number] }

type PodCounts = Readonly<Record<'wanted' | 'available' | 'outdated', number>>

const podCountsOf = ({ kind, spec, status }: Workload): PodCounts => {
  if (kind === 'DaemonSet') {
    const wanted = status.desiredNumberScheduled
    return { wanted, available: status.numberAvailable, outdated: wanted - status.updatedNumberScheduled }
  }
  const pods = Math.max(spec.replicas, status.replicas)
  const outdated = pods - status.updatedReplicas - spec.updateStrategy.rollingUpdate.partition
  return { wanted: spec.replicas, available: status.availableReplicas, outdated }
}

/**
 * Returns what a workload's rollout lacks, or null if its current revision is available. `excused` is the
 * number of its pods that may be unavailable or outdated.
 */
export const rolloutGapOf = (workload: Workload, excused = 0): string | null => {
  const { metadata, spec, status } = workload
  if (status.observedGeneration < metadata.generation) return "its rollout hasn't started"
  const { wanted, available, outdated } = podCountsOf(workload)
  if (available + excused < wanted) return `${String(available)}/${String(wanted)} pods are available`
  const updatesItself = !spec.paused && spec.updateStrategy.type !== 'OnDelete'
  return updatesItself && outdated > excused ? 'its pods are being replaced' : null
}
