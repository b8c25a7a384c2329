import * as z from 'zod'
import { OwnedMetadataSchema, ownerOf } from '../../core/kubernetes/ownership.ts'
import { parseWorkloadName, workloadOf, WorkloadPodSchema } from '../../core/kubernetes/workload-pods.ts'
import type { ClusterApi } from './addons/cluster-api.ts'
import { scaledPathOf } from './workload-pods.ts'

const OwnedSchema = z.object({ metadata: OwnedMetadataSchema })

const AutoscalerSchema = OwnedSchema.extend({
  spec: z.object({ scaleTargetRef: z.object({ kind: z.string(), name: z.string() }) }),
})

const readOwner = async (api: ClusterApi, path: `/${string}`): Promise<string | undefined> => {
  const found = await api.object(path, OwnedSchema)
  return found === null ? undefined : ownerOf(found.metadata)
}

/** Names the controller or tool that would undo an edit of the PodDisruptionBudget `namespace/name`. */
export const readBudgetOwner = (api: ClusterApi, budget: string): Promise<string | undefined> =>
  readOwner(api, `/apis/policy/v1/namespaces/${budget.replace('/', '/poddisruptionbudgets/')}`)

/**
 * Names the autoscaler, controller or tool that sets the replica count for the pod `namespace/name`. Returns
 * undefined if nothing but the pod's own built-in workload, such as a Deployment, sets the count.
 */
export const readReplicasOwner = async (api: ClusterApi, podName: string): Promise<string | undefined> => {
  const pod = await api.object(`/api/v1/namespaces/${podName.replace('/', '/pods/')}`, WorkloadPodSchema)
  const workload = pod === null ? null : workloadOf(pod)
  if (workload === null) return undefined
  const { kind, namespace, name } = parseWorkloadName(workload)
  const autoscalers = await api.list(
    `/apis/autoscaling/v2/namespaces/${namespace}/horizontalpodautoscalers?`,
    AutoscalerSchema,
  )
  const autoscaler = autoscalers.find(
    ({ spec: { scaleTargetRef } }) => scaleTargetRef.kind === kind && scaleTargetRef.name === name,
  )
  if (autoscaler !== undefined)
    return ownerOf(autoscaler.metadata) ?? `HorizontalPodAutoscaler ${autoscaler.metadata.name}`
  const path = scaledPathOf(workload)
  return path === undefined ? `${kind} ${name}` : readOwner(api, path)
}
