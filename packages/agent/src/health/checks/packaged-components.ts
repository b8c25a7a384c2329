import { K3S_LAYOUT } from '@drover/protocol'
import { isPodRunning, pendingPodId, PodEventSchema, podStartOf } from '../../core/kubernetes/pod-start.ts'
import { podNotReadyReason } from '../../core/kubernetes/pods.ts'
import { absolutePath } from '../../host/path.ts'
import {
  type CheckResult,
  createChangeWatch,
  failed,
  type K3sCheck,
  type K3sContext,
  PASSED,
  unknown,
} from '../check.ts'
import {
  listOf,
  ObjectListSchema,
  PodRestartsSchema,
  type Workload,
  WorkloadSchema,
} from '../kube-objects.ts'

/** The Deployments that k3s packages: the name for `disable`, and the manifest below `server/manifests`. */
export const PACKAGED_COMPONENTS = [
  { name: 'coredns', option: 'coredns', manifest: 'coredns' },
  { name: 'metrics-server', option: 'metrics-server', manifest: 'metrics-server/metrics-server-deployment' },
  { name: 'local-path-provisioner', option: 'local-storage', manifest: 'local-storage' },
  { name: 'traefik', option: 'traefik', manifest: 'traefik' },
] as const
type Component = (typeof PACKAGED_COMPONENTS)[number]

/** How long a pod may take to become ready, once its container runs. */
const POD_READY_MS = 40_000
/** How long k3s may take to create the Helm jobs for Traefik. */
const HELM_JOB_MS = 180_000
/**
 * How long each stage of a start may last. Traefik's job fails until the job for its CRDs is done, and then
 * waits up to five minutes for its next attempt.
 */
const STAGE_LIMITS_MS = { creating: 180_000, installing: 420_000, pulling: 300_000 }
/**
 * The time limit for an image pull if the component has never been available. It can be long, because nothing
 * relies on the component yet, and containerd itself gives up on a stalled pull.
 */
const FIRST_PULL_MS = 3_000_000

const TRAEFIK_JOBS = 'helmcharts.helm.cattle.io/chart in (traefik,traefik-crd)'
const IMAGE_ERROR = /^(?:ImagePullBackOff|ErrImage|InvalidImageName|RegistryUnavailable)/
const RATE_LIMIT = /429 Too Many Requests|toomanyrequests/i

const EventListSchema = listOf(PodEventSchema)

/** Returns false if an option or a `.skip` file keeps k3s from deploying a packaged component. */
export const isComponentEnabled = async (
  { host, settings }: K3sContext,
  { option, manifest }: { readonly option: string; readonly manifest: string },
): Promise<boolean> => {
  const disabled = settings['disable'] ?? []
  if (disabled.includes(option) || disabled.includes(manifest.replace(/.*\//, ''))) return false
  if (option === 'traefik' && settings['disable-helm-controller']?.[0] === 'true') return false
  return !(await host.files.has(absolutePath(`${K3S_LAYOUT.data}/server/manifests/${manifest}.yaml.skip`)))
}

const readPods = async ({ api }: K3sContext, selector: string): Promise<readonly unknown[]> => {
  const query = `labelSelector=${encodeURIComponent(selector)}&limit=5`
  return (await api.get(`/api/v1/namespaces/kube-system/pods?${query}`, ObjectListSchema))?.items ?? []
}

const reasonOf = (pod: unknown): string => podNotReadyReason(JSON.stringify(pod)) ?? ''

/** A failing pod cycles through states, so they are reduced to a text that stays the same. */
const describePod = (pod: unknown): string | null => {
  const exit = PodRestartsSchema.safeParse(pod).data?.status.containerStatuses.find(({ ready }) => !ready)
    ?.lastState.terminated
  return exit === undefined
    ? reasonOf(pod) || null
    : `CrashLoopBackOff: its container exits with ${exit.reason}`
}

const findImageError = (subject: string, pods: readonly unknown[]): CheckResult | null => {
  const reason = pods.map(reasonOf).find((one) => IMAGE_ERROR.test(one))
  if (reason === undefined) return null
  const evidence = `ImagePullBackOff: ${/"([^"]+)"/.exec(reason)?.[1] ?? reason}`
  return failed(RATE_LIMIT.test(reason) ? 'ImagePullRateLimited' : 'ImagePullFailing', { subject, evidence })
}

/** A stage of a component's start. `warning` says why the stage may be stuck. */
type Stage = {
  readonly kind: keyof typeof STAGE_LIMITS_MS
  readonly text: string
  readonly warning?: string | null
}

/** Returns what the kubelet is doing for the pods that haven't started, preferring a pull. */
const readStage = async ({ api }: K3sContext, pods: readonly unknown[]): Promise<Stage | null> => {
  let creating: Stage | null = null
  for (const pod of pods) {
    const id = pendingPodId(pod)
    if (id === null) continue
    const path = `/api/v1/namespaces/kube-system/events?fieldSelector=involvedObject.uid%3D${id}`
    const start = podStartOf((await api.get(path, EventListSchema))?.items ?? [])
    if (start.kind === 'pulling') return { kind: 'pulling', text: `pulling the image ${start.image}` }
    if (reasonOf(pod) === '') creating = { ...start, text: 'creating its pod' }
  }
  return creating
}

/**
 * The diagnosis of a component without a ready pod. `fault` isn't reported while `stage` is within its time
 * limit.
 */
type Diagnosis = { readonly fault: CheckResult; readonly stage: Stage | null }

const diagnosePods = async (
  context: K3sContext,
  pods: readonly unknown[],
  otherwise: CheckResult & { readonly subject: string },
): Promise<Diagnosis> => {
  const stage = await readStage(context, pods)
  const imageError = findImageError(otherwise.subject, pods)
  if (imageError !== null) return { fault: imageError, stage: stage?.kind === 'pulling' ? stage : null }
  if (stage === null) return { fault: otherwise, stage }
  return { fault: { ...otherwise, evidence: stage.warning ?? `it is still ${stage.text}` }, stage }
}

const componentUnavailableResult = (subject: string, evidence: string, graceMs = POD_READY_MS) => ({
  ...failed('ComponentUnavailable', { evidence, graceMs }),
  subject,
})

const diagnoseMissing = async (context: K3sContext, subject: string): Promise<Diagnosis> => {
  if (subject !== 'traefik')
    return { fault: failed('ComponentMissing', { subject, graceMs: 20_000 }), stage: null }
  const jobs = await readPods(context, TRAEFIK_JOBS)
  const graceMs = context.now - context.upSince < HELM_JOB_MS ? HELM_JOB_MS : POD_READY_MS
  const missing = componentUnavailableResult(
    subject,
    "k3s's Helm job hasn't installed it, or it was deleted",
    graceMs,
  )
  const diagnosis = await diagnosePods(context, jobs, missing)
  return diagnosis.fault === missing && jobs.some(isPodRunning)
    ? { fault: missing, stage: { kind: 'installing', text: 'installing its Helm chart' } }
    : diagnosis
}

const diagnoseUnavailable = async (
  context: K3sContext,
  subject: string,
  { spec, status }: Workload,
): Promise<Diagnosis> => {
  if (spec.replicas === 0) return { fault: failed('ComponentScaledToZero', { subject }), stage: null }
  const labels = Object.entries(spec.selector.matchLabels).map(([key, value]) => `${key}=${value}`)
  const pods = await readPods(context, labels.join(','))
  const evidence =
    pods.map(describePod).find((reason) => reason !== null) ??
    status.conditions.find(({ type }) => type === 'ReplicaFailure')?.message ??
    (pods.length === 0 ? 'it has no pod' : 'none of its pods is ready')
  return diagnosePods(context, pods, componentUnavailableResult(subject, evidence))
}

/** Returns null for a component with a ready pod. Traefik's chart can be configured to make a DaemonSet. */
const diagnose = async (context: K3sContext, name: string): Promise<Diagnosis | null> => {
  const read = (kind: string): Promise<Workload | null> =>
    context.api.get(`/apis/apps/v1/namespaces/kube-system/${kind}/${name}`, WorkloadSchema)
  const workload = (await read('deployments')) ?? (await read('daemonsets'))
  if (workload === null) return diagnoseMissing(context, name)
  const { availableReplicas, numberAvailable } = workload.status
  return availableReplicas + numberAvailable > 0 ? null : diagnoseUnavailable(context, name, workload)
}

const limitOf = ({ kind }: Stage, wasAvailable: boolean): number =>
  kind === 'pulling' && !wasAvailable ? FIRST_PULL_MS : STAGE_LIMITS_MS[kind]

/**
 * Checks that a component has a ready pod. The component is reported as starting as long as no stage of its
 * start exceeds its time limit.
 */
export const createComponentCheck = (component: Component): K3sCheck => {
  const watch = createChangeWatch()
  let wasAvailable = false
  return async (context) => {
    if (!(await isComponentEnabled(context, component))) return PASSED
    const diagnosis = await diagnose(context, component.name)
    const { unchangedMs } = watch(diagnosis?.stage?.text ?? '', context)
    wasAvailable ||= diagnosis === null
    if (diagnosis === null) return PASSED
    const { fault, stage } = diagnosis
    if (stage === null) return fault
    return unchangedMs < limitOf(stage, wasAvailable)
      ? unknown('ComponentStarting', { subject: component.name, evidence: stage.text, graceMs: 0 })
      : fault
  }
}
