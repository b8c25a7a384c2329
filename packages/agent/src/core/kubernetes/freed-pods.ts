import { type Freed, MAX_FREED_NAMES } from '@drover/protocol/maintenance'
import * as z from 'zod'
import { OUT_OF_SERVICE_TAINT } from './out-of-service.ts'
import { claimsOf, ClaimVolumesSchema, controllerOf, podNameOf, WorkloadPodSchema } from './workload-pods.ts'
import { PlacedPodSchema } from './placement.ts'

export const StrandedPodSchema = WorkloadPodSchema.extend({
  spec: WorkloadPodSchema.shape.spec.extend({
    tolerations: PlacedPodSchema.shape.spec.shape.tolerations,
    volumes: ClaimVolumesSchema,
  }),
})
type StrandedPod = z.infer<typeof StrandedPodSchema>

export const AttachmentSchema = z.object({
  spec: z.object({ nodeName: z.string(), source: z.object({ persistentVolumeName: z.string() }) }),
})

export const BoundVolumeSchema = z.object({
  spec: z.object({
    claimRef: z.object({ namespace: z.string(), name: z.string() }),
    local: z.object({}).optional(),
    hostPath: z.object({}).optional(),
  }),
})

/** A Node's pods, and the names of the PersistentVolumes that are attached to it. */
export type NodeContents = { readonly pods: readonly StrandedPod[]; readonly volumes: readonly string[] }

/**
 * True for a pod that belongs to a StatefulSet or has a volume claim. Kubernetes replaces any other pod
 * without waiting for the old pod to be deleted.
 */
const isStateful = (pod: StrandedPod): boolean =>
  controllerOf(pod)?.kind === 'StatefulSet' || claimsOf(pod).length > 0

/**
 * True if the pod tolerates the out-of-service taint indefinitely. A pod that is already terminating is
 * deleted regardless of its tolerations.
 */
const staysDespiteTaint = ({ metadata, spec }: StrandedPod): boolean =>
  metadata.deletionTimestamp === undefined &&
  spec.tolerations.some(
    ({ key, operator, value, effect, tolerationSeconds }) =>
      ['', OUT_OF_SERVICE_TAINT.key].includes(key) &&
      ['', OUT_OF_SERVICE_TAINT.effect].includes(effect) &&
      (operator === 'Exists' || value === OUT_OF_SERVICE_TAINT.value) &&
      tolerationSeconds === undefined,
  )

/**
 * Counts the pods and volumes that Kubernetes has yet to delete or detach. No volume is counted if a pod with
 * a claim stays on the Node, because that pod may be using any of them.
 */
export const countPending = ({ pods, volumes }: NodeContents): number => {
  const keepsVolumes = pods.some((pod) => staysDespiteTaint(pod) && claimsOf(pod).length > 0)
  return (
    pods.filter((pod) => isStateful(pod) && !staysDespiteTaint(pod)).length +
    (keepsVolumes ? 0 : volumes.length)
  )
}

/** Compares a Node's contents before and after the taint. `bound` are the cluster's bound PersistentVolumes. */
export const describeFreed = (
  before: NodeContents,
  after: NodeContents,
  bound: readonly z.infer<typeof BoundVolumeSchema>[],
): Freed => {
  const left = new Set(after.pods.map(podNameOf))
  const localClaims = new Set(
    bound
      .filter(({ spec }) => (spec.local ?? spec.hostPath) !== undefined)
      .map(({ spec: { claimRef } }) => `${claimRef.namespace}/${claimRef.name}`),
  )
  const stateOf = (pod: StrandedPod): Freed['pods'][number]['state'] => {
    if (left.has(podNameOf(pod))) return staysDespiteTaint(pod) ? 'tolerates' : 'remains'
    return claimsOf(pod).some((claim) => localClaims.has(claim)) ? 'local-volume' : 'freed'
  }
  const pods = before.pods.filter(isStateful).map((pod) => ({ name: podNameOf(pod), state: stateOf(pod) }))
  const volumes = before.volumes.map((name) => ({ name, isDetached: !after.volumes.includes(name) }))
  // List remaining pods and attached volumes first, so that truncation drops the freed ones first.
  return {
    pods: pods
      .toSorted((a, b) => Number(b.state === 'remains') - Number(a.state === 'remains'))
      .slice(0, MAX_FREED_NAMES),
    volumes: volumes
      .toSorted((a, b) => Number(a.isDetached) - Number(b.isDetached))
      .slice(0, MAX_FREED_NAMES),
    omitted: Math.max(0, pods.length - MAX_FREED_NAMES) + Math.max(0, volumes.length - MAX_FREED_NAMES),
  }
}
