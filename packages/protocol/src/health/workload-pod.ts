import * as z from 'zod'

const PodConditionSchema = z.object({ type: z.string(), status: z.string(), reason: z.string().default('') })

/** The fields of a pod that say which workload it belongs to, and whether it serves. */
export const WorkloadPodSchema = z.object({
  metadata: z.object({
    name: z.string(),
    namespace: z.string(),
    deletionTimestamp: z.string().optional(),
    labels: z.record(z.string(), z.string()).default({}),
    ownerReferences: z
      .array(
        z.object({
          apiVersion: z.string().optional(),
          kind: z.string(),
          name: z.string(),
          controller: z.boolean().default(false),
        }),
      )
      .default([]),
  }),
  spec: z.object({ nodeName: z.string().optional(), restartPolicy: z.string().default('Always') }),
  status: z
    .object({
      phase: z.string().default('Pending'),
      conditions: z.array(PodConditionSchema).default([]),
      containerStatuses: z.array(z.object({ containerID: z.string().default('') })).default([]),
    })
    .prefault({}),
})
export type WorkloadPod = z.infer<typeof WorkloadPodSchema>

/** False for a pod that has ended or is being deleted. */
export const isLive = ({ metadata, status: { phase } }: WorkloadPod): boolean =>
  metadata.deletionTimestamp === undefined && phase !== 'Succeeded' && phase !== 'Failed'

export const isServing = (pod: WorkloadPod): boolean =>
  isLive(pod) && pod.status.conditions.some(({ type, status }) => type === 'Ready' && status === 'True')

export const controllerOf = ({ metadata }: WorkloadPod) =>
  metadata.ownerReferences.find(({ controller }) => controller)

/**
 * Names a pod's workload, such as `Deployment shop/web`. Null if nothing replaces the pod, or if it runs to
 * completion like a Job's.
 */
export const workloadOf = (pod: WorkloadPod): string | null => {
  const owner = controllerOf(pod)
  const { namespace, labels } = pod.metadata
  if (owner === undefined || owner.kind === 'Node' || pod.spec.restartPolicy !== 'Always') return null
  const suffix = `-${labels['pod-template-hash'] ?? ''}`
  return owner.kind === 'ReplicaSet' && owner.name.endsWith(suffix)
    ? `Deployment ${namespace}/${owner.name.slice(0, -suffix.length)}`
    : `${owner.kind} ${namespace}/${owner.name}`
}
