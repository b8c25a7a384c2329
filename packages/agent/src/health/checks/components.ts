import { K3S_LAYOUT } from '@drover/protocol'
import { yamlTopKeys } from '../../core/k3s/settings/config-file.ts'
import { absolutePath } from '../../host/path.ts'
import { DATASTORE_PATHS } from '../../host/read/datastore.ts'
import {
  type ChangeWatch,
  type CheckResult,
  createChangeWatch,
  failed,
  type K3sContext,
  PASSED,
  worstOf,
} from '../check.ts'
import { ApiServiceListSchema, LeaseSchema } from '../kube-objects.ts'
import { createChartsCheck } from './packaged-charts.ts'
import { createComponentCheck, PACKAGED_COMPONENTS } from './packaged-components.ts'

/** A Lease that isn't renewed for this long has no working holder. */
const LEASE_STALE_MS = 40_000
const METRICS_API = 'v1beta1.metrics.k8s.io'

const readLease = ({ api }: K3sContext, name: string) =>
  api.get(`/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/${name}`, LeaseSchema)

const disableOptionOf = (name: string): string => `disable-${name.replace('kube-', '')}`

/**
 * Checks a component that is disabled on this server. That is fine if the spec disables it, or if another
 * server or a replacement renews the component's Lease.
 */
const checkDisabled = async (context: K3sContext, name: string, watch: ChangeWatch): Promise<CheckResult> => {
  const option = disableOptionOf(name)
  for (const file of [K3S_LAYOUT.dropIn, K3S_LAYOUT.adopted])
    if (yamlTopKeys((await context.host.files.text(absolutePath(file))) ?? '').includes(option)) return PASSED
  const lease = await readLease(context, name)
  return watch(lease?.spec.renewTime ?? '', context).unchangedMs < LEASE_STALE_MS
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
  if (lease === null || watch(lease.spec.renewTime, context).unchangedMs < LEASE_STALE_MS) return PASSED
  const evidence = `its Lease is held by "${lease.spec.holderIdentity}", and isn't renewed`
  return failed('LeaderMissing', { subject: name, evidence })
}

/** An aggregated API that doesn't answer breaks discovery, and with it the deletion of namespaces. */
const checkApiServices = async ({ api }: K3sContext, ignored: readonly string[]): Promise<CheckResult> => {
  const query = 'labelSelector=!kube-aggregator.kubernetes.io%2Fautomanaged'
  const list = await api.get(`/apis/apiregistration.k8s.io/v1/apiservices?${query}`, ApiServiceListSchema)
  return worstOf(
    (list?.items ?? [])
      .filter(({ metadata }) => !ignored.includes(metadata.name))
      .flatMap(({ metadata, status }) =>
        status.conditions
          .filter((one) => one.type === 'Available' && one.status === 'False')
          .map(({ message }) =>
            failed('APIServiceUnavailable', { subject: metadata.name, evidence: message, graceMs: 45_000 }),
          ),
      ),
  )
}

/** Checks the controller manager, the scheduler, k3s's packaged components and the aggregated APIs. */
export const createComponentsCheck = (): ((context: K3sContext) => Promise<readonly CheckResult[]>) => {
  const leaders = ['kube-controller-manager', 'kube-scheduler'].map((name) => ({
    name,
    watch: createChangeWatch(),
  }))
  const components = [...PACKAGED_COMPONENTS.map(createComponentCheck), createChartsCheck()]
  return async (context) => {
    // One request after another, so that they share a connection.
    const results: CheckResult[] = []
    for (const { name, watch } of leaders) results.push(await checkLeader(context, name, watch))
    for (const check of components) results.push(await check(context))
    // Until metrics-server is ready, skip the metrics API, because metrics-server's result gives the cause.
    const lacksMetrics = results.some(({ subject }) => subject === 'metrics-server')
    return [...results, await checkApiServices(context, lacksMetrics ? [METRICS_API] : [])]
  }
}
