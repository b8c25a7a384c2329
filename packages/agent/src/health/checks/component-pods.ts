// Finds out why the pods of a packaged component aren't ready.
import { pendingPodId, PodEventSchema, podStartOf } from '../../core/kubernetes/pod-start.ts'
import { podNotReadyReason } from '../../core/kubernetes/pods.ts'
import { runningPodsQuery } from '../../host/read/workload-pods.ts'
import { type CheckResult, failed, type K3sContext } from '../check.ts'
import { listOf, ObjectListSchema, PodRestartsSchema } from '../kube-objects.ts'

/** Enough for CoreDNS's replicas during a rollout. */
const MAX_PODS = 24
const IMAGE_ERROR = /^(?:ImagePullBackOff|ErrImage|InvalidImageName|RegistryUnavailable)/
const RATE_LIMIT = /429 Too Many Requests|toomanyrequests/i

const EventListSchema = listOf(PodEventSchema)

/** Lists the pods that haven't finished. */
export const readPods = async (
  { api }: K3sContext,
  selector: string,
  ...fields: readonly string[]
): Promise<readonly unknown[]> => {
  const query = `labelSelector=${encodeURIComponent(selector)}&${runningPodsQuery(...fields)}`
  const path = `/api/v1/namespaces/kube-system/pods?${query}&limit=${String(MAX_PODS)}`
  return (await api.get(path, ObjectListSchema))?.items ?? []
}

const reasonOf = (pod: unknown): string => podNotReadyReason(JSON.stringify(pod)) ?? ''

/** A pod that is being deleted has none. */
export const unreadyContainerOf = (pod: unknown) => {
  const { metadata, status } = PodRestartsSchema.safeParse(pod).data ?? {}
  return metadata?.deletionTimestamp === undefined
    ? status?.containerStatuses.find(({ ready }) => !ready)
    : undefined
}

/** A failing pod cycles through states, so they are reduced to a text that stays the same. */
export const describePod = (pod: unknown): string | null => {
  const exit = unreadyContainerOf(pod)?.lastState.terminated
  return exit === undefined
    ? reasonOf(pod) || null
    : `CrashLoopBackOff: its container exits with ${exit.reason}`
}

const findImageError = (subject: string, pods: readonly unknown[]): CheckResult | null => {
  const reason = pods.map(reasonOf).find((one) => IMAGE_ERROR.test(one))
  if (reason === undefined) return null
  // The registry's answer follows the last quoted name, both during an attempt and between two.
  const details = [/"([^"]+)"/.exec(reason)?.[1] ?? reason, /.*": (.+)/.exec(reason)?.[1] ?? []]
  const evidence = ['ImagePullBackOff', ...details.flat()].join(': ')
  return failed(RATE_LIMIT.test(reason) ? 'ImagePullRateLimited' : 'ImagePullFailing', { subject, evidence })
}

/** A stage of a component's start. `warning` says why the stage may be stuck. */
export type Stage = {
  readonly kind: 'sandbox' | 'creating' | 'pulling' | 'probing' | 'installing' | 'rolling'
  readonly text: string
  readonly warning?: string | null
}

/** Returns what the kubelet is doing for the pods that haven't started, preferring a pull, then a warning. */
const readStage = async ({ api }: K3sContext, pods: readonly unknown[]): Promise<Stage | null> => {
  const stages: Stage[] = []
  for (const pod of pods) {
    const id = pendingPodId(pod)
    if (id === null) continue
    const path = `/api/v1/namespaces/kube-system/events?fieldSelector=involvedObject.uid%3D${id}`
    const start = podStartOf((await api.get(path, EventListSchema))?.items ?? [])
    if (start.kind === 'pulling') return { kind: 'pulling', text: `pulling the image ${start.image}` }
    if (reasonOf(pod) === '') stages.push({ ...start, text: 'creating its pod' })
  }
  return stages.find(({ warning }) => warning !== null) ?? stages[0] ?? null
}

/** Why a component isn't ready. `fault` isn't reported while `stage` is within its time limit. */
export type Diagnosis = { readonly fault: CheckResult; readonly stage: Stage | null }

/** Returns null unless a pod is still pending on its host. `otherwise` is the fault without a known cause. */
export const diagnosePendingPods = async (
  context: K3sContext,
  pods: readonly unknown[],
  otherwise: CheckResult & { readonly subject: string },
): Promise<Diagnosis | null> => {
  const stage = await readStage(context, pods)
  const imageError = findImageError(otherwise.subject, pods)
  if (imageError !== null) return { fault: imageError, stage: stage?.kind === 'pulling' ? stage : null }
  if (stage === null) return null
  const reason = stage.kind === 'sandbox' ? 'PodSandboxFailing' : otherwise.reason
  return { fault: { ...otherwise, reason, evidence: stage.warning ?? `it is still ${stage.text}` }, stage }
}
