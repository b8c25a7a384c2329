// Decides what a stop scales down, and whether it can. The step and a move's plan both ask here.
import type { ClaimRef } from '@drover/protocol/volumes'
import { controllerIn } from '../kubernetes/ownership.ts'
import type { FullPod } from '../kubernetes/pod-spec.ts'
import { parseWorkloadName, workloadOf } from '../kubernetes/workload-pods.ts'
import type { NamespaceObjects } from './claim-users.ts'
import {
  type ClaimWorkload,
  createsPodFor,
  isCronJob,
  SCALABLE_KINDS,
  workloadNameOf,
} from './claim-workloads.ts'
import { hasEnded, usesClaim } from './claims.ts'

export type StopObstacle = { readonly code: 'volume.workload' | 'volume.owner'; readonly reason: string }

export const hasReplicas = ({ spec }: ClaimWorkload): boolean => spec.replicas > 0

/** Returns the claim's pods that haven't ended, and the workloads that have or would create one. */
export const objectsToStop = (all: NamespaceObjects, claim: ClaimRef): NamespaceObjects => {
  const pods = all.pods.filter((pod) => usesClaim(pod, claim) && !hasEnded(pod))
  const withPods = new Set(pods.map(workloadOf))
  return {
    pods,
    workloads: all.workloads.filter((one) => withPods.has(workloadNameOf(one)) || createsPodFor(one, claim)),
  }
}

const obstacleOfPod = (pod: FullPod): readonly StopObstacle[] => {
  const workload = workloadOf(pod)
  const { name } = pod.metadata
  // A pod that runs to completion, such as a Job's, may be gone at the next attempt.
  if (workload === null)
    return [
      {
        code: 'volume.workload',
        reason: `the pod ${name} belongs to no Deployment or StatefulSet, so it can't be stopped`,
      },
    ]
  return SCALABLE_KINDS.includes(parseWorkloadName(workload).kind)
    ? []
    : [{ code: 'volume.owner', reason: `the pod ${name} belongs to ${workload}, which would start it again` }]
}

/**
 * Scaling is still attempted under an autoscaler or GitOps tool, because these aren't owners and many of them
 * leave zero replicas alone.
 */
const obstacleOfWorkload = (workload: ClaimWorkload): readonly StopObstacle[] => {
  const name = workloadNameOf(workload)
  const owner = controllerIn(workload.metadata)
  if (owner !== undefined)
    return [{ code: 'volume.owner', reason: `${name} belongs to ${owner}, which would start it again` }]
  return workload.spec.persistentVolumeClaimRetentionPolicy?.whenScaled === 'Delete'
    ? [{ code: 'volume.workload', reason: `${name} deletes its claims when it is scaled down` }]
    : []
}

export const findStopObstacle = ({ pods, workloads }: NamespaceObjects): StopObstacle | undefined =>
  [
    ...pods.flatMap(obstacleOfPod),
    ...workloads.filter((one) => hasReplicas(one) && !isCronJob(one)).flatMap(obstacleOfWorkload),
  ][0]
