import * as z from 'zod'
import { podNotReadyReason } from '../../../core/kubernetes/pods.ts'
import { ConditionsSchema, MetadataSchema } from '../../../core/kubernetes/workload.ts'
import { type ClusterApi, labelQuery } from './cluster-api.ts'

export const PodSchema = z.lazy(() =>
  z.object({
    metadata: MetadataSchema,
    spec: z.object({ nodeName: z.string().optional() }).prefault({}),
    status: z.object({ phase: z.string().default('Pending'), conditions: ConditionsSchema }).prefault({}),
  }),
)
export type Pod = z.infer<typeof PodSchema>

const NodeSchema = z.lazy(() => z.object({ status: z.object({ conditions: ConditionsSchema }) }))

const readinessOf = ({ status }: z.infer<typeof NodeSchema>): string | undefined =>
  status.conditions.find(({ type }) => type === 'Ready')?.status

export const isPodReady = (pod: Pod): boolean => readinessOf(pod) === 'True'

/** An evicted pod has the phase Failed, and stays until somebody deletes it. */
export const hasPodEnded = ({ status: { phase } }: Pod): boolean =>
  phase === 'Failed' || phase === 'Succeeded'

export const podPathOf = ({ metadata: { namespace, name } }: Pod): `/${string}` =>
  `/api/v1/namespaces/${namespace}/pods/${name}`

/** Lists the pods of a workload or job, except those that are being deleted. */
export const listPodsOf = async (
  api: ClusterApi,
  owner: {
    readonly metadata: { readonly namespace: string }
    readonly spec: { readonly selector: { readonly matchLabels: Readonly<Record<string, string>> } }
  },
): Promise<readonly Pod[]> => {
  const selector = Object.entries(owner.spec.selector.matchLabels).map((pair) => pair.join('='))
  if (selector.length === 0) return []
  const path =
    `/api/v1/namespaces/${owner.metadata.namespace}/pods?${labelQuery(selector.join(','))}` as const
  return (await api.list(path, PodSchema)).filter(({ metadata }) => metadata.deletionTimestamp === undefined)
}

/** True if the pod's host is down. A Node that only lacks a CNI is still reachable. */
export const isOnUnreachableNode = async (api: ClusterApi, { spec: { nodeName } }: Pod): Promise<boolean> => {
  const node = nodeName === undefined ? null : await api.object(`/api/v1/nodes/${nodeName}`, NodeSchema)
  return node !== null && readinessOf(node) === 'Unknown'
}

/** Names a pod that isn't ready, with the reason. */
export const describeUnreadyPod = async (api: ClusterApi, pod: Pod): Promise<string> => {
  const { metadata, status } = pod
  const state = status.phase === 'Running' ? 'Running, but not ready' : status.phase
  return `${metadata.namespace}/${metadata.name}: ${podNotReadyReason(await api.text(podPathOf(pod))) ?? state}`
}
