import { isLive, workloadOf, type WorkloadPod } from '@drover/protocol/health'
import * as z from 'zod'

export {
  controllerOf,
  isLive,
  isServing,
  workloadOf,
  type WorkloadPod,
  WorkloadPodSchema,
} from '@drover/protocol/health'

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

export const isUnschedulable = (pod: WorkloadPod): boolean =>
  isLive(pod) &&
  pod.status.conditions.some(({ type, reason }) => type === 'PodScheduled' && reason === 'Unschedulable')

/** Changes whenever the pod's first container starts again, as it does after a reboot. */
export const containerOf = ({ status }: WorkloadPod): string | undefined =>
  /:\/\/(\w{12})/.exec(status.containerStatuses[0]?.containerID ?? '')?.[1]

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
