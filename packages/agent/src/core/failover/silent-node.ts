// What the servers change for a silent host. Kubernetes's node controller makes the same changes later, and a
// kubelet that is still alive reverts the conditions by itself.
import * as z from 'zod'
import {
  type Candidate,
  fitsOn,
  keepsSpread,
  type PlacedPod,
  PlacedPodSchema,
} from '../kubernetes/placement.ts'
import { controllerOf, isLive, podNameOf } from '../kubernetes/workload-pods.ts'

const ConditionsSchema = z.array(z.looseObject({ type: z.string(), status: z.string() })).default([])

export const SilentNodeSchema = z.object({
  metadata: z.object({ resourceVersion: z.string() }),
  status: z.object({
    conditions: ConditionsSchema,
    addresses: z.array(z.object({ type: z.string(), address: z.string() })).default([]),
  }),
})

const { metadata, status } = PlacedPodSchema.shape
export const SilentPodSchema = PlacedPodSchema.extend({
  metadata: metadata.extend({ resourceVersion: z.string() }),
  status: status
    .unwrap()
    .extend({
      conditions: z
        .array(z.looseObject({ type: z.string(), status: z.string(), reason: z.string().default('') }))
        .default([]),
    })
    .prefault({}),
})
export type SilentPod = z.infer<typeof SilentPodSchema>

export const SILENT_REASON = 'HostSilent'

type WithConditions = {
  readonly metadata: { readonly resourceVersion: string }
  readonly status: { readonly conditions: z.infer<typeof ConditionsSchema> }
}

/**
 * Returns the status patch that ends a Node's or pod's readiness, or null if it isn't Ready. The patch fails
 * if the kubelet has reported since the object was read.
 */
export const notReadyPatchOf = (
  object: WithConditions,
  readiness: 'False' | 'Unknown',
  time: string,
): object | null => {
  const { conditions } = object.status
  if (!conditions.some((one) => one.type === 'Ready' && one.status === 'True')) return null
  const change = {
    status: readiness,
    reason: SILENT_REASON,
    message: "The host has stopped renewing its Lease, and doesn't answer a server's Drover agent.",
    lastTransitionTime: time,
  }
  return {
    metadata: { resourceVersion: object.metadata.resourceVersion },
    status: { conditions: conditions.map((one) => (one.type === 'Ready' ? { ...one, ...change } : one)) },
  }
}

/** The keys of a volume that holds no data beyond the pod's life. */
const STATELESS_VOLUME_KEYS = ['name', 'configMap', 'secret', 'projected', 'downwardAPI', 'emptyDir', 'image']
const DEFAULT_TOLERATION_SECONDS = 300

/**
 * True if the pod has the default `unreachable` toleration that the API server adds. Any other toleration is
 * the user's own choice.
 */
const hasDefaultToleration = ({ spec: { tolerations } }: PlacedPod): boolean =>
  tolerations.some(
    ({ key, tolerationSeconds }) =>
      key === 'node.kubernetes.io/unreachable' && tolerationSeconds === DEFAULT_TOLERATION_SECONDS,
  )

/** True if a second copy of the pod does no harm while the first still runs on a partitioned host. */
export const isStateless = (pod: PlacedPod): boolean =>
  isLive(pod) &&
  controllerOf(pod)?.kind === 'ReplicaSet' &&
  hasDefaultToleration(pod) &&
  pod.spec.volumes.flatMap(Object.keys).every((key) => STATELESS_VOLUME_KEYS.includes(key))

export const StrategySchema = z.object({
  metadata: z.object({ name: z.string(), namespace: z.string() }),
  spec: z.object({ strategy: z.object({ type: z.string().default('') }).prefault({}) }),
})

/** The strategy Recreate is how a Deployment says that two copies must not run at once. */
export const forbidsTwoCopies = ({ spec }: z.infer<typeof StrategySchema>): boolean =>
  spec.strategy.type === 'Recreate'

/** Returns those of a lost Node's pods whose replacements would find room, one after another. */
export const choosePodsToEvict = <P extends PlacedPod>(
  pods: readonly P[],
  nodes: readonly Candidate[],
): readonly P[] => {
  let placed = nodes
  const chosen: P[] = []
  for (const pod of pods) {
    const without = placed.map((one) => ({
      ...one,
      pods: one.pods.filter((other) => podNameOf(other) !== podNameOf(pod)),
    }))
    const others = without.filter(({ node }) => node.metadata.name !== pod.spec.nodeName)
    const home = others.find((one) => fitsOn(pod, one, others) && keepsSpread(pod, one.node, without))
    if (home === undefined) continue
    placed = without.map((one) => (one === home ? { ...one, pods: [...one.pods, pod] } : one))
    chosen.push(pod)
  }
  return chosen
}
