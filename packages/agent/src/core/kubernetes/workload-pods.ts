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

export const podNameOf = ({ metadata }: WorkloadPod): string => `${metadata.namespace}/${metadata.name}`

/** A pod's `spec.volumes`, with only the claim that each one uses. */
export const ClaimVolumesSchema = z.lazy(() =>
  z
    .array(z.object({ persistentVolumeClaim: z.object({ claimName: z.string().default('') }).optional() }))
    .default([]),
)

/** Lists the claims that a pod uses, each as `namespace/name`. */
export const claimsOf = (
  pod: WorkloadPod & { spec: { volumes: z.infer<typeof ClaimVolumesSchema> } },
): readonly string[] =>
  pod.spec.volumes.flatMap(({ persistentVolumeClaim: claim }) =>
    claim === undefined ? [] : `${pod.metadata.namespace}/${claim.claimName}`,
  )

/** False for a pod that has ended or is being deleted. */
export const isLive = ({ metadata, status: { phase } }: WorkloadPod): boolean =>
  metadata.deletionTimestamp === undefined && phase !== 'Succeeded' && phase !== 'Failed'

export const isServing = (pod: WorkloadPod): boolean =>
  isLive(pod) && pod.status.conditions.some(({ type, status }) => type === 'Ready' && status === 'True')

export const isUnschedulable = (pod: WorkloadPod): boolean =>
  isLive(pod) &&
  pod.status.conditions.some(({ type, reason }) => type === 'PodScheduled' && reason === 'Unschedulable')

/** Changes whenever the pod's first container starts again, as it does after a reboot. */
export const containerOf = ({ status }: WorkloadPod): string | undefined =>
  /:\/\/(\w{12})/.exec(status.containerStatuses[0]?.containerID ?? '')?.[1]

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

/** The inverse of {@link workloadOf}. */
export const parseWorkloadName = (workload: string) => {
  const [kind = '', namespace = '', name = ''] = workload.split(/[ /]/)
  return { kind, namespace, name }
}

export const isDaemonSet = (workload: string): boolean => parseWorkloadName(workload).kind === 'DaemonSet'

/**
 * Returns a workload's pods. For a DaemonSet only the pod on `node` is returned, because no other pod
 * replaces it.
 */
export const podsOfWorkload = <P extends WorkloadPod>(
  pods: readonly P[],
  workload: string,
  node: string,
): readonly P[] =>
  pods.filter((pod) => workloadOf(pod) === workload && (!isDaemonSet(workload) || pod.spec.nodeName === node))
