import * as z from 'zod'
import { type ChartSettings, chartSettingsFor } from '../core/failover/helm-sharing.ts'
import {
  deploymentPatchOf,
  deploymentResetOf,
  recordedReplicasOf,
  isStuckOnOneNode,
  servicePatchOf,
  serviceResetOf,
  SPREAD_COMPONENTS,
  type SpreadComponent,
  SpreadDeploymentSchema,
  type SpreadNode,
  SpreadNodeSchema,
  SpreadServiceSchema,
} from '../core/failover/spread.ts'
import { WorkloadPodSchema } from '../core/kubernetes/workload-pods.ts'
import type { HostWriter } from '../host/host.ts'
import { listObjects, readObject } from '../host/read/kube-objects.ts'
import { patchUnlessChanged } from './objects.ts'
import { prepareFirstRelease, shareWithHelm } from './share-with-helm.ts'

type Tools = { readonly host: HostWriter; readonly log: (line: string) => void }

const KUBE_SYSTEM_API = '/api/v1/namespaces/kube-system'
/**
 * The limit for listing Nodes. It is far above any component's replica count, and small enough for the
 * resident process's memory.
 */
const MAX_NODES = 100
const NodePageSchema = z.object({ items: z.array(SpreadNodeSchema) })

const ChartConfigSchema = z.object({
  spec: z
    .object({
      valuesContent: z.string().default(''),
      values: z.unknown().optional(),
      valuesSecrets: z.array(z.unknown()).default([]),
    })
    .prefault({}),
})

const deploymentPathOf = ({ name }: SpreadComponent): `/${string}` =>
  `/apis/apps/v1/namespaces/kube-system/deployments/${name}`
const servicePathOf = ({ service }: SpreadComponent): `/${string}` => `${KUBE_SYSTEM_API}/services/${service}`

const chartConfigPathOf = ({ name }: SpreadComponent): `/${string}` =>
  `/apis/helm.cattle.io/v1/namespaces/kube-system/helmchartconfigs/${name}`

const readChartConfig = async (host: HostWriter, component: SpreadComponent) => {
  const { spec } =
    (await readObject(host, chartConfigPathOf(component), ChartConfigSchema)) ?? ChartConfigSchema.parse({})
  return {
    chartValues: `${spec.valuesContent}\n${JSON.stringify(spec.values ?? {})}`,
    hasSecretValues: spec.valuesSecrets.length > 0,
  }
}

const shareChartOf = (
  host: HostWriter,
  component: SpreadComponent,
  settings: ChartSettings,
): Promise<boolean> =>
  shareWithHelm(host, {
    name: component.name,
    paths: [deploymentPathOf(component), servicePathOf(component)],
    settings,
  })

/**
 * True if k3s deploys the component. A user's Deployment of the same name, as after `disable: [coredns]`, is
 * left unchanged.
 */
const isPackaged = async (host: HostWriter, { name }: SpreadComponent): Promise<boolean> =>
  (await readObject(host, `/apis/k3s.cattle.io/v1/namespaces/kube-system/addons/${name}`, z.object({}))) !==
  null

/** Traefik has no Deployment before its first installation, or if the user's values make it a DaemonSet. */
const prepareTraefik = async (host: HostWriter, traefik: SpreadComponent): Promise<void> => {
  const hasUserValues = (await readObject(host, chartConfigPathOf(traefik), z.object({}))) !== null
  await prepareFirstRelease(host, hasUserValues)
  if (hasUserValues) await shareChartOf(host, traefik, {})
}

/** Resolves with true if the component has to stay on one Node. */
const spreadComponent = async (
  { host, log }: Tools,
  component: SpreadComponent,
  nodes: readonly SpreadNode[],
): Promise<boolean> => {
  if (!(await isPackaged(host, component))) return false
  const service = await readObject(host, servicePathOf(component), SpreadServiceSchema)
  if (service !== null)
    await patchUnlessChanged(host, servicePathOf(component), servicePatchOf(service, nodes))
  const path = deploymentPathOf(component)
  const deployment = await readObject(host, path, SpreadDeploymentSchema)
  if (deployment === null) {
    if (component.name === 'traefik') await prepareTraefik(host, component)
    return false
  }
  const labels = Object.entries(deployment.spec.selector.matchLabels).map((pair) => pair.join('='))
  const selector = encodeURIComponent(labels.join(','))
  const pods = await listObjects(host, `${KUBE_SYSTEM_API}/pods?labelSelector=${selector}`, WorkloadPodSchema)
  const { chartValues, hasSecretValues } = await readChartConfig(host, component)
  const input = { component, deployment, nodes, pods, chartValues }
  if (await patchUnlessChanged(host, path, deploymentPatchOf(input)))
    log(`workload failover: spread ${component.name} over the Nodes`)
  // Values in a Secret may name the replicas, which the HelmChart's setting would override.
  await shareChartOf(
    host,
    component,
    hasSecretValues ? {} : chartSettingsFor(recordedReplicasOf(input), chartValues),
  )
  return isStuckOnOneNode(input)
}

/**
 * Runs k3s's CoreDNS and Traefik on several Nodes, and resolves with those that have to stay on one. All
 * servers may do this at once.
 */
export const spreadComponents = async (tools: Tools): Promise<SpreadComponent['name'][]> => {
  const page = await readObject(tools.host, `/api/v1/nodes?limit=${String(MAX_NODES)}`, NodePageSchema)
  const nodes = page?.items ?? []
  if (nodes.length === 0) return []
  const stuck: SpreadComponent['name'][] = []
  for (const component of SPREAD_COMPONENTS)
    if (await spreadComponent(tools, component, nodes)) stuck.push(component.name)
  return stuck
}

/** Resets CoreDNS and Traefik to k3s's defaults. Resolves with true if there was nothing left to change. */
export const resetComponents = async (host: HostWriter): Promise<boolean> => {
  let isDone = true
  for (const component of SPREAD_COMPONENTS) {
    const deployment = await readObject(host, deploymentPathOf(component), SpreadDeploymentSchema)
    const service = await readObject(host, servicePathOf(component), SpreadServiceSchema)
    const deploymentPatch = deployment && deploymentResetOf(deployment)
    const servicePatch = service && serviceResetOf(service)
    await patchUnlessChanged(host, deploymentPathOf(component), deploymentPatch)
    await patchUnlessChanged(host, servicePathOf(component), servicePatch)
    const isChartReset = !(await isPackaged(host, component)) || (await shareChartOf(host, component, {}))
    isDone &&= isChartReset && deploymentPatch === null && servicePatch === null
  }
  return isDone
}
