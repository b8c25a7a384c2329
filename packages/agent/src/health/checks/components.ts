import { K3S_LAYOUT } from '@drover/protocol'
import { podNotReadyReason } from '../../core/kubernetes/pods.ts'
import { yamlTopKeys } from '../../core/k3s/settings/config-file.ts'
import { absolutePath } from '../../host/path.ts'
import { DATASTORE_PATHS } from '../../host/read/datastore.ts'
import {
  type ChangeWatch,
  type CheckResult,
  createChangeWatch,
  failed,
  type K3sCheck,
  type K3sContext,
  PASSED,
  worstOf,
} from '../check.ts'
import {
  ApiServiceListSchema,
  LeaseSchema,
  ObjectListSchema,
  PodRestartsSchema,
  type Workload,
  WorkloadSchema,
} from '../kube-objects.ts'

/** The Deployments that k3s packages: the name for `disable`, and the manifest below `server/manifests`. */
const COMPONENTS = [
  { name: 'coredns', option: 'coredns', manifest: 'coredns' },
  { name: 'metrics-server', option: 'metrics-server', manifest: 'metrics-server/metrics-server-deployment' },
  { name: 'local-path-provisioner', option: 'local-storage', manifest: 'local-storage' },
  { name: 'traefik', option: 'traefik', manifest: 'traefik' },
] as const
type Component = (typeof COMPONENTS)[number]

/** How long a pod may take to start, and k3s's Helm job to install Traefik. */
const [POD_START_MS, HELM_INSTALL_MS] = [40_000, 180_000]

const IMAGE_ERROR = /^(?:ImagePullBackOff|ErrImage|InvalidImageName|RegistryUnavailable)/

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

/** A failing pod cycles through states, so they are reduced to a text that stays the same. */
const describePod = (pod: unknown): string | null => {
  const reason = podNotReadyReason(JSON.stringify(pod)) ?? ''
  if (IMAGE_ERROR.test(reason)) return `ImagePullBackOff: ${/"([^"]+)"/.exec(reason)?.[1] ?? reason}`
  const exit = PodRestartsSchema.safeParse(pod).data?.status.containerStatuses.find(({ ready }) => !ready)
    ?.lastState.terminated
  return exit === undefined ? reason || null : `CrashLoopBackOff: its container exits with ${exit.reason}`
}

/** Returns why each pod with these labels isn't ready, or null for one whose status gives no reason. */
const readPodReasons = async (
  { api }: K3sContext,
  labels: Readonly<Record<string, string>>,
): Promise<readonly (string | null)[]> => {
  const selector = Object.entries(labels).map(([key, value]) => `${key}=${value}`)
  const query = `labelSelector=${encodeURIComponent(selector.join(','))}&limit=5`
  const pods = await api.get(`/api/v1/namespaces/kube-system/pods?${query}`, ObjectListSchema)
  return (pods?.items ?? []).map(describePod)
}

const findImageError = (subject: string, reasons: readonly (string | null)[]): CheckResult | null => {
  const evidence = reasons.find((reason) => IMAGE_ERROR.test(reason ?? '')) ?? null
  return evidence === null ? null : failed('ImagePullFailing', { subject, evidence })
}

const explainMissing = async (context: K3sContext, subject: string): Promise<CheckResult> => {
  if (subject !== 'traefik') return failed('ComponentMissing', { subject, graceMs: 20_000 })
  const jobs = await readPodReasons(context, { 'helmcharts.helm.cattle.io/chart': 'traefik' })
  const isInstalling = context.now - context.upSince < HELM_INSTALL_MS
  return (
    findImageError(subject, jobs) ??
    failed('ComponentUnavailable', {
      subject,
      evidence: "k3s's Helm job hasn't installed it, or it was deleted",
      graceMs: isInstalling ? HELM_INSTALL_MS : POD_START_MS,
    })
  )
}

const explainUnavailable = async (
  context: K3sContext,
  subject: string,
  { spec, status }: Workload,
): Promise<CheckResult> => {
  if (spec.replicas === 0) return failed('ComponentScaledToZero', { subject })
  const reasons = await readPodReasons(context, spec.selector.matchLabels)
  const evidence =
    reasons.find((reason) => reason !== null) ??
    status.conditions.find(({ type }) => type === 'ReplicaFailure')?.message ??
    (reasons.length === 0 ? 'it has no pod' : 'none of its pods is ready')
  return (
    findImageError(subject, reasons) ??
    failed('ComponentUnavailable', { subject, evidence, graceMs: POD_START_MS })
  )
}

/** Traefik's chart can be configured to make a DaemonSet. */
const checkComponent = async (context: K3sContext, component: Component): Promise<CheckResult> => {
  if (!(await isComponentEnabled(context, component))) return PASSED
  const read = (kind: string): Promise<Workload | null> =>
    context.api.get(`/apis/apps/v1/namespaces/kube-system/${kind}/${component.name}`, WorkloadSchema)
  const workload = (await read('deployments')) ?? (await read('daemonsets'))
  if (workload === null) return explainMissing(context, component.name)
  const { availableReplicas, numberAvailable } = workload.status
  return availableReplicas + numberAvailable > 0
    ? PASSED
    : explainUnavailable(context, component.name, workload)
}

const readLease = ({ api }: K3sContext, name: string) =>
  api.get(`/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/${name}`, LeaseSchema)

const disableOptionOf = (name: string): string => `disable-${name.replace('kube-', '')}`

/** Disabling it is fine if the spec does so, or if another server or a replacement renews its Lease. */
const checkDisabled = async (context: K3sContext, name: string, watch: ChangeWatch): Promise<CheckResult> => {
  const option = disableOptionOf(name)
  for (const file of [K3S_LAYOUT.dropIn, K3S_LAYOUT.adopted])
    if (yamlTopKeys((await context.host.files.text(absolutePath(file))) ?? '').includes(option)) return PASSED
  const lease = await readLease(context, name)
  return watch(lease?.spec.renewTime ?? '', context).unchangedMs < POD_START_MS
    ? PASSED
    : failed('ControllerDisabled', { subject: option, evidence: `no ${name} renews its Lease` })
}

/** Only a cluster on etcd elects leaders. */
const checkLeader = async (context: K3sContext, name: string, watch: ChangeWatch): Promise<CheckResult> => {
  const { host, settings } = context
  if (settings[`${name}-arg`]?.some((arg) => arg.startsWith('leader-elect')) === true) return PASSED
  if (settings[disableOptionOf(name)]?.[0] === 'true') return checkDisabled(context, name, watch)
  if (!(await host.files.has(DATASTORE_PATHS.member))) return PASSED
  const lease = await readLease(context, name)
  if (lease === null || watch(lease.spec.renewTime, context).unchangedMs < POD_START_MS) return PASSED
  const evidence = `its Lease is held by "${lease.spec.holderIdentity}", and isn't renewed`
  return failed('LeaderMissing', { subject: name, evidence })
}

/** An aggregated API that doesn't answer breaks discovery, and with it the deletion of namespaces. */
const checkApiServices = async ({ api }: K3sContext): Promise<CheckResult> => {
  const query = 'labelSelector=!kube-aggregator.kubernetes.io%2Fautomanaged'
  const list = await api.get(`/apis/apiregistration.k8s.io/v1/apiservices?${query}`, ApiServiceListSchema)
  return worstOf(
    (list?.items ?? []).flatMap(({ metadata, status }) =>
      status.conditions
        .filter((one) => one.type === 'Available' && one.status === 'False')
        .map(({ message }) =>
          failed('APIServiceUnavailable', { subject: metadata.name, evidence: message, graceMs: 45_000 }),
        ),
    ),
  )
}

/** Checks k3s's packaged components, the scheduler, the controller manager and the aggregated APIs. */
export const createComponentsCheck = (): K3sCheck => {
  const leaders = ['kube-controller-manager', 'kube-scheduler'].map((name) => ({
    name,
    watch: createChangeWatch(),
  }))
  return async (context) => {
    // One request after another, so that they share a connection.
    const results: CheckResult[] = []
    for (const { name, watch } of leaders) results.push(await checkLeader(context, name, watch))
    for (const component of COMPONENTS) results.push(await checkComponent(context, component))
    return worstOf([...results, await checkApiServices(context)])
  }
}
