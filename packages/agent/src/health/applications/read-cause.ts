import {
  DiagnosedPodSchema,
  eventCauseOf,
  type PodCause,
  statusCauseOf,
} from '../../core/applications/pod-cause.ts'
import { isFlapping, type PodSummary, worstPodOf } from '../../core/applications/pod-summary.ts'
import type { Workload } from '../../core/applications/workloads.ts'
import { PodEventSchema, type PodStart, podStartOf } from '../../core/kubernetes/pod-start.ts'
import type { KubeApi } from '../kube-api.ts'
import { listOf } from '../kube-objects.ts'

const EventListSchema = listOf(PodEventSchema)

const readLatestEvent = async (api: KubeApi, namespace: string, uid: string): Promise<PodStart> => {
  const path = `/api/v1/namespaces/${namespace}/events?fieldSelector=involvedObject.uid%3D${uid}&limit=50`
  return podStartOf((await api.get(path, EventListSchema))?.items ?? [])
}

/** Reads why these pods of a workload aren't ready, or why it has no such pod. */
export const readCause = async (
  api: KubeApi,
  { namespace, uid, refusal }: Workload,
  pods: readonly PodSummary[],
): Promise<PodCause> => {
  const worst = worstPodOf(pods)
  const pod =
    worst && (await api.get(`/api/v1/namespaces/${namespace}/pods/${worst.name}`, DiagnosedPodSchema))
  if (!pod) {
    const event = await readLatestEvent(api, namespace, uid)
    const warning = event.kind === 'creating' ? event.warning : null
    return { reason: 'PodsNotCreated', evidence: refusal ?? warning ?? "its controller doesn't create them" }
  }
  const cause =
    statusCauseOf(pod, Date.now()) ??
    eventCauseOf(pod, await readLatestEvent(api, namespace, pod.metadata.uid))
  return cause.reason === 'PodsNotReady' && isFlapping(worst, Date.now())
    ? { ...cause, evidence: `${worst.name} keeps losing its readiness (${cause.evidence ?? ''})` }
    : cause
}
