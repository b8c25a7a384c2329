// Decides which pods of a restored cluster are back, and which can't come back by themselves.
import * as z from 'zod'
import {
  claimsOf,
  ClaimVolumesSchema,
  isDaemonSet,
  isLive,
  isServing,
  isUnschedulable,
  WorkloadPodSchema,
} from './workload-pods.ts'

const { metadata, spec } = WorkloadPodSchema.shape

export const RestoredPodSchema = WorkloadPodSchema.extend({
  metadata: metadata.extend({ resourceVersion: z.string().default('') }),
  spec: spec.extend({
    volumes: ClaimVolumesSchema,
  }),
})
export type RestoredPod = z.infer<typeof RestoredPodSchema>

export type RestoredCluster = {
  /** No pod in the snapshot has a later resourceVersion. */
  readonly revision: number
  /** The Nodes that exist, but whose hosts haven't joined the restored cluster. */
  readonly absent: readonly string[]
  readonly lacksHosts: boolean
  readonly lostClaims: readonly string[]
}

/** The readiness that the snapshot has stored proves nothing, so a pod must have been updated since. */
export const isBack = (pod: RestoredPod, { revision, absent }: RestoredCluster): boolean => {
  const node = pod.spec.nodeName ?? ''
  const isCurrent = Number(pod.metadata.resourceVersion) > revision
  return isServing(pod) && isCurrent && !absent.includes(node)
}

/**
 * Without some hosts, any pod with a claim that hasn't started, or is still that of the snapshot, may have
 * lost its volume.
 */
export const mayLackVolume = (pod: RestoredPod, cluster: RestoredCluster): boolean => {
  const claims = isBack(pod, cluster) ? [] : claimsOf(pod)
  if (claims.some((claim) => cluster.lostClaims.includes(claim))) return true
  return (
    cluster.lacksHosts &&
    claims.length > 0 &&
    (pod.status.phase === 'Pending' ||
      !(Number(pod.metadata.resourceVersion) > cluster.revision) ||
      isOnAbsentNode(pod, cluster))
  )
}

const isOnAbsentNode = (pod: RestoredPod, { absent }: RestoredCluster): boolean =>
  absent.includes(pod.spec.nodeName ?? '')

/** True if a pod waits for a lost host or volume. */
export const isStranded = (pod: RestoredPod, cluster: RestoredCluster): boolean =>
  mayLackVolume(pod, cluster) ||
  (cluster.lacksHosts && (isOnAbsentNode(pod, cluster) || isUnschedulable(pod)))

/**
 * Counts a workload's pods. `expected` is as many as were ready in the snapshot, unless the workload wants
 * fewer now. `possible` leaves out the stranded ones. A DaemonSet has no `desired` count, and wants the pods
 * it has.
 */
export const countRestoredPods = (
  workload: { readonly name: string; readonly wasReady: number; readonly desired: number | null },
  pods: readonly RestoredPod[],
  cluster: RestoredCluster,
): Readonly<Record<'ready' | 'expected' | 'possible', number>> => {
  const { name, wasReady, desired } = workload
  const wanted = desired ?? pods.filter(isLive).length
  // Only a StatefulSet waits for a terminating pod before it creates the next.
  const stranded = pods.filter(
    (pod) => isStranded(pod, cluster) && (isLive(pod) || name.startsWith('StatefulSet ')),
  )
  const possible = Math.min(wasReady, wanted - stranded.length)
  return {
    ready: pods.filter((pod) => isBack(pod, cluster)).length,
    expected: isDaemonSet(name) ? possible : Math.min(wasReady, wanted),
    possible,
  }
}
