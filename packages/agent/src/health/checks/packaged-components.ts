import { CHART_LABEL, K3S_LAYOUT } from '@drover/protocol'
import { isPodRunning } from '../../core/kubernetes/pod-start.ts'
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
import { type Workload, WorkloadSchema } from '../kube-objects.ts'
import {
  describePod,
  diagnosePendingPods,
  type Diagnosis,
  readPods,
  type Stage,
  unreadyContainerOf,
} from './component-pods.ts'

/** The Deployments that k3s packages: the name for `disable`, and the manifest below `server/manifests`. */
export const PACKAGED_COMPONENTS = [
  { name: 'coredns', option: 'coredns', manifest: 'coredns' },
  { name: 'metrics-server', option: 'metrics-server', manifest: 'metrics-server/metrics-server-deployment' },
  { name: 'local-path-provisioner', option: 'local-storage', manifest: 'local-storage' },
  { name: 'traefik', option: 'traefik', manifest: 'traefik' },
] as const
type Component = (typeof PACKAGED_COMPONENTS)[number]

/** How long a component may lack a ready pod, unless it is in a stage of its start. */
const POD_READY_MS = 40_000
/** A stage that has used up its time gets only one more round of checks. */
const OVERDUE_MS = 4_000
/** How long k3s may take to create the Helm jobs for Traefik. */
const HELM_JOB_MS = 180_000
/**
 * How long each stage of a start may last. Traefik's job fails until the job for its CRDs is done, and then
 * waits up to five minutes for its next attempt.
 */
const STAGE_LIMITS_MS: Readonly<Record<Stage['kind'], number>> = {
  sandbox: 90_000,
  creating: 180_000,
  pulling: 300_000,
  probing: 75_000,
  installing: 420_000,
  rolling: 180_000,
}
/**
 * The time limit for an image pull if the component has never been available, or has another pod that is. It
 * can be long, because nothing relies on the new pod yet, and containerd itself gives up on a stalled pull.
 */
const FIRST_PULL_MS = 3_000_000

const TRAEFIK_SERVICELB =
  'svccontroller.k3s.cattle.io/svcname=traefik,svccontroller.k3s.cattle.io/svcnamespace=kube-system'

const INSTALLING: Stage = { kind: 'installing', text: 'installing its Helm chart' }
const PROBING: Stage = { kind: 'probing', text: 'waiting for its pod to become ready' }
const ROLLING: Stage = { kind: 'rolling', text: 'rolling out its pods' }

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

const readPodsOf = (context: K3sContext, { spec }: Workload): Promise<readonly unknown[]> => {
  const labels = Object.entries(spec.selector.matchLabels).map(([key, value]) => `${key}=${value}`)
  return readPods(context, labels.join(','))
}

const componentFault = (reason: string, subject: string, evidence: string) => ({
  ...failed(reason, { evidence, graceMs: POD_READY_MS }),
  subject,
})

const diagnoseMissing = async (context: K3sContext, subject: string): Promise<Diagnosis> => {
  if (subject !== 'traefik')
    return { fault: failed('ComponentMissing', { subject, graceMs: 20_000 }), stage: null }
  const jobs = await readPods(context, `${CHART_LABEL} in (traefik,traefik-crd)`)
  const fault = {
    ...componentFault(
      'ComponentUnavailable',
      subject,
      "k3s's Helm job hasn't installed it, or it was deleted",
    ),
    graceMs: context.now - context.upSince < HELM_JOB_MS ? HELM_JOB_MS : POD_READY_MS,
  }
  const stage = jobs.some(isPodRunning) ? INSTALLING : null
  return (await diagnosePendingPods(context, jobs, fault)) ?? { fault, stage }
}

const diagnoseUnavailable = async (
  context: K3sContext,
  subject: string,
  workload: Workload,
): Promise<Diagnosis> => {
  if (workload.spec.replicas === 0)
    return { fault: failed('ComponentScaledToZero', { subject }), stage: null }
  const pods = await readPodsOf(context, workload)
  const cause =
    pods.map(describePod).find((reason) => reason !== null) ??
    workload.status.conditions.find(({ type }) => type === 'ReplicaFailure')?.message
  const evidence = cause ?? (pods.length === 0 ? 'it has no pod' : 'none of its pods is ready')
  const fault = componentFault('ComponentUnavailable', subject, evidence)
  const stage = cause === undefined ? PROBING : null
  return (await diagnosePendingPods(context, pods, fault)) ?? { fault, stage }
}

/** A replica that no Node can take, as during a drain, doesn't count. */
const isRollingOut = ({ metadata, spec: { replicas = 0 }, status }: Workload): boolean =>
  status.observedGeneration !== undefined &&
  (status.observedGeneration < metadata.generation ||
    status.updatedReplicas < Math.max(replicas, status.replicas))

/** Returns the pods without which Traefik isn't up to date, or doesn't get the ports of every host. */
const readTraefikHelpers = async (context: K3sContext): Promise<readonly unknown[]> => [
  ...(await readPods(context, `${CHART_LABEL}=traefik`)),
  ...(await readPods(context, TRAEFIK_SERVICELB, 'status.phase=Pending')),
]

/** One ready pod doesn't prove much: a rollout keeps an old one for as long as the new ones fail. */
const diagnoseAvailable = async (
  context: K3sContext,
  subject: string,
  workload: Workload,
): Promise<Diagnosis | null> => {
  const isRolling = isRollingOut(workload)
  const lacksPods = isRolling || workload.status.availableReplicas < (workload.spec.replicas ?? 0)
  const pods = lacksPods ? await readPodsOf(context, workload) : []
  const helpers = subject === 'traefik' ? await readTraefikHelpers(context) : []
  const unready = pods.find((pod) => unreadyContainerOf(pod) !== undefined)
  const warning = describePod(unready)
  const fault = componentFault('ComponentDegraded', subject, warning ?? "its container isn't ready")
  const pending = await diagnosePendingPods(context, [...pods, ...helpers], fault)
  if (pending !== null) return pending
  if (unready !== undefined) return { fault, stage: { ...PROBING, warning } }
  if (isRolling) return { fault: PASSED, stage: ROLLING }
  // The check of the charts reports a job that fails.
  return helpers.some(isPodRunning) ? { fault: PASSED, stage: INSTALLING } : null
}

/** Traefik's chart can be configured to make a DaemonSet. */
const diagnose = async (
  context: K3sContext,
  name: string,
): Promise<{ readonly isAvailable: boolean; readonly diagnosis: Diagnosis | null }> => {
  const read = (kind: string): Promise<Workload | null> =>
    context.api.get(`/apis/apps/v1/namespaces/kube-system/${kind}/${name}`, WorkloadSchema)
  const workload = (await read('deployments')) ?? (await read('daemonsets'))
  if (workload === null) return { isAvailable: false, diagnosis: await diagnoseMissing(context, name) }
  const isAvailable = workload.status.availableReplicas + workload.status.numberAvailable > 0
  const diagnosis = await (isAvailable ? diagnoseAvailable : diagnoseUnavailable)(context, name, workload)
  return { isAvailable, diagnosis }
}

const limitOf = ({ kind }: Stage, isMissed: boolean): number =>
  kind === 'pulling' && !isMissed ? FIRST_PULL_MS : STAGE_LIMITS_MS[kind]

const startingResult = (subject: string, { text, warning }: Stage): CheckResult =>
  unknown('ComponentStarting', { subject, evidence: warning ? `${text}: ${warning}` : text, graceMs: 0 })

/**
 * Checks that a component's pods are up to date and ready. The component is reported as starting as long as
 * no stage of its start exceeds its time limit.
 */
export const createComponentCheck = (component: Component): K3sCheck => {
  const watch = createChangeWatch()
  let wasAvailable = false
  return async (context) => {
    if (!(await isComponentEnabled(context, component))) return PASSED
    const { isAvailable, diagnosis } = await diagnose(context, component.name)
    const { fault, stage } = diagnosis ?? { fault: PASSED, stage: null }
    const { unchangedMs } = watch(stage?.text ?? '', context)
    wasAvailable ||= isAvailable
    if (stage === null) return fault
    return unchangedMs < limitOf(stage, wasAvailable && !isAvailable)
      ? startingResult(component.name, stage)
      : { ...fault, graceMs: OVERDUE_MS }
  }
}
