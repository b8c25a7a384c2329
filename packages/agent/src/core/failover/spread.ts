// Decides how k3s's CoreDNS and Traefik are spread over the Nodes. k3s's manifests leave these fields open, so
// the changes outlast a restart. An annotation records each value that Drover has set, and a field that
// someone else has changed is left alone.
import { parseK3sVersion } from '@drover/protocol'
import { FAST_RECONNECT_ENV } from '@drover/protocol/failover'
import * as z from 'zod'
import { LabelsSchema } from '../kubernetes/label-selector.ts'
import { managerOf, OwnedMetadataSchema } from '../kubernetes/ownership.ts'
import { fitsOnAny, type PlacedPod, PlacedPodSchema, PlacementNodeSchema } from '../kubernetes/placement.ts'
import { isLive, type WorkloadPod } from '../kubernetes/workload-pods.ts'

const REPLICAS = 'drover/replicas'
const DISTRIBUTION = 'drover/traffic-distribution'
const HOSTNAME = 'kubernetes.io/hostname'
/** The first minor version in which `PreferSameNode` is on by default. */
const SAME_NODE_SINCE = 34

export type SpreadComponent = {
  readonly name: 'coredns' | 'traefik'
  readonly service: string
  readonly maxReplicas: number
  readonly env: typeof FAST_RECONNECT_ENV
}

/** Replica counts are capped, because each replica watches all Services. */
export const SPREAD_COMPONENTS: readonly SpreadComponent[] = [
  { name: 'coredns', service: 'kube-dns', maxReplicas: 16, env: [] },
  { name: 'traefik', service: 'traefik', maxReplicas: 3, env: FAST_RECONNECT_ENV },
]

const MetadataSchema = OwnedMetadataSchema.extend({ resourceVersion: z.string() })

/** A merge patch replaces whole lists, so this schema keeps every field of a list item and adds no defaults. */
const PodSpecSchema = z.looseObject({
  containers: z.array(
    z.looseObject({
      args: z.array(z.string()).optional(),
      env: z.array(z.looseObject({ name: z.string() })).optional(),
      ports: z.array(z.looseObject({ hostPort: z.number().optional() })).optional(),
    }),
  ),
  hostNetwork: z.boolean().optional(),
  volumes: z.array(z.record(z.string(), z.unknown())).optional(),
  topologySpreadConstraints: z
    .array(z.looseObject({ topologyKey: z.string(), matchLabelKeys: z.array(z.string()).optional() }))
    .optional(),
})
type PodSpec = z.infer<typeof PodSpecSchema>

export const SpreadDeploymentSchema = z.object({
  metadata: MetadataSchema,
  spec: z.object({
    replicas: z.number().default(1),
    strategy: z
      .object({
        rollingUpdate: z
          .object({ maxUnavailable: z.union([z.number(), z.string()]).default(0) })
          .prefault({}),
      })
      .prefault({}),
    selector: z.object({ matchLabels: LabelsSchema }),
    template: z.object({ spec: PodSpecSchema }),
  }),
  status: z.object({ readyReplicas: z.number().default(0) }).prefault({}),
})
export type SpreadDeployment = z.infer<typeof SpreadDeploymentSchema>

export const SpreadServiceSchema = z.object({
  metadata: MetadataSchema,
  spec: z.object({ trafficDistribution: z.string().optional() }),
})
export type SpreadService = z.infer<typeof SpreadServiceSchema>

export const SpreadNodeSchema = PlacementNodeSchema.extend({
  status: PlacementNodeSchema.shape.status
    .unwrap()
    .extend({ nodeInfo: z.object({ kubeletVersion: z.string().default('') }).prefault({}) })
    .prefault({}),
})
export type SpreadNode = z.infer<typeof SpreadNodeSchema>

export type SpreadInput = {
  readonly component: SpreadComponent
  readonly deployment: SpreadDeployment
  readonly nodes: readonly SpreadNode[]
  readonly pods: readonly WorkloadPod[]
  /** The user's values for the component's Helm chart, as text. */
  readonly chartValues: string
}

const namesReplicas = ({ chartValues }: SpreadInput): boolean => /^[^#\n]*replicas/im.test(chartValues)

/**
 * True if the user has chosen the replica count. A single replica set by Helm isn't the user's choice,
 * because an upgrade restores the chart's default until its values have Drover's count.
 */
const hasOwnReplicas = (input: SpreadInput): boolean => {
  if (namesReplicas(input)) return true
  const { metadata, spec } = input.deployment
  const recorded = metadata.annotations[REPLICAS] ?? '1'
  const isChartDefault = spec.replicas === 1 && managerOf(metadata, 'replicas')?.startsWith('helm') === true
  return recorded !== String(spec.replicas) && !isChartDefault
}

const templatePodOf = ({ metadata, spec }: SpreadDeployment): PlacedPod =>
  PlacedPodSchema.parse({ metadata, spec: { ...spec.template.spec, containers: [] } })

/**
 * True if an update would never end with a pod on every Node: no old pod may stop, and no new one fits beside
 * it.
 */
const needsFreeNode = (deployment: SpreadDeployment): boolean => {
  const { hostNetwork, containers } = deployment.spec.template.spec
  if (Number(deployment.spec.strategy.rollingUpdate.maxUnavailable) >= 1) return false
  return (
    hostNetwork === true ||
    containers.flatMap(({ ports = [] }) => ports).some(({ hostPort }) => hostPort !== undefined) ||
    Object.values(templatePodOf(deployment).spec.affinity.podAntiAffinity).some((terms) => terms.length > 0)
  )
}

/** Traefik's ACME client needs a single replica, and a persistent volume may too. */
const needsSingleReplica = (deployment: SpreadDeployment): boolean => {
  const { containers, volumes = [] } = deployment.spec.template.spec
  return (
    volumes.some((volume) => 'persistentVolumeClaim' in volume) ||
    containers.flatMap(({ args = [] }) => args).some((arg) => /^--certificatesresolvers\./i.test(arg)) ||
    needsFreeNode(deployment)
  )
}

/** Returns the replica count that Drover has set, unless the chart's values call for another. */
export const recordedReplicasOf = (input: SpreadInput): string | undefined =>
  namesReplicas(input) || needsSingleReplica(input.deployment)
    ? undefined
    : input.deployment.metadata.annotations[REPLICAS]

/**
 * True if the cluster has several Nodes, but the component's settings limit it to one replica and the user
 * hasn't chosen the replica count.
 */
export const isStuckOnOneNode = (input: SpreadInput): boolean =>
  !hasOwnReplicas(input) && needsSingleReplica(input.deployment) && input.nodes.length > 1

/** The Node without its cordon, and without the taints that Kubernetes gives it while it is down. */
const asInService = (node: SpreadNode): SpreadNode => ({
  ...node,
  spec: {
    unschedulable: false,
    taints: node.spec.taints.filter(({ key }) => !key.startsWith('node.kubernetes.io/')),
  },
})

/**
 * Counts the Nodes that can run a replica or still have one. A Node that is down or drained counts too, so
 * that maintenance waits for that Node's replica before moving on to the next host. The count falls only
 * after a pod has left its Node, so that Kubernetes removes the pod's Pending replacement and not a working
 * replica.
 */
const countReplicas = ({ component, deployment, nodes, pods }: SpreadInput): number => {
  const template = templatePodOf(deployment)
  const occupied = new Set(pods.filter(isLive).map(({ spec }) => spec.nodeName))
  const { length } = nodes.filter(
    (node) =>
      occupied.has(node.metadata.name) || fitsOnAny(template, [{ node: asInService(node), pods: [] }]),
  )
  return Math.max(1, Math.min(length, component.maxReplicas))
}

/**
 * Without `matchLabelKeys`, the scheduler also counts the old pods during an update, and often puts two new
 * pods on one Node.
 */
const BY_TEMPLATE = { matchLabelKeys: ['pod-template-hash'] }

export const spreadConstraintOf = (labelSelector: SpreadDeployment['spec']['selector']) => ({
  topologyKey: HOSTNAME,
  maxSkew: 1,
  whenUnsatisfiable: 'DoNotSchedule',
  labelSelector,
  ...BY_TEMPLATE,
})

/** Returns the patch that spreads the pods over the Nodes. */
const spreadConstraintsPatch = ({ spec: { selector, template } }: SpreadDeployment): Partial<PodSpec> => {
  const { topologySpreadConstraints: all = [] } = template.spec
  const byHost = all.find(({ topologyKey }) => topologyKey === HOSTNAME)
  if (byHost?.matchLabelKeys !== undefined) return {}
  const own = byHost === undefined ? spreadConstraintOf(selector) : { ...byHost, ...BY_TEMPLATE }
  return { topologySpreadConstraints: [own, ...all.filter((one) => one !== byHost)] }
}

const envPatch = ({ component, deployment }: SpreadInput): Partial<PodSpec> => {
  const [main, ...sidecars] = deployment.spec.template.spec.containers
  const env = main?.env ?? []
  const missing = component.env.filter(({ name }) => env.every((one) => one.name !== name))
  return missing.length === 0 ? {} : { containers: [{ ...main, env: [...env, ...missing] }, ...sidecars] }
}

/** Returns the merge patch for a component's Deployment, or null if it needs none. */
export const deploymentPatchOf = (input: SpreadInput): object | null => {
  const { metadata, spec, status } = input.deployment
  if (hasOwnReplicas(input)) return null
  if (needsSingleReplica(input.deployment)) return deploymentResetOf(input.deployment)
  const replicas = countReplicas(input)
  // A template change restarts the pods, and CoreDNS's update strategy would stop its only ready pod first.
  const mayRestart = status.readyReplicas !== 1
  const podSpec = mayRestart ? { ...spreadConstraintsPatch(input.deployment), ...envPatch(input) } : {}
  const hasNewTemplate = Object.keys(podSpec).length > 0
  // The record keeps the chart's settings, which the first installation may have had already.
  const isRecorded = REPLICAS in metadata.annotations || input.component.name !== 'traefik'
  if (replicas === spec.replicas && !hasNewTemplate && isRecorded) return null
  return {
    metadata: { resourceVersion: metadata.resourceVersion, annotations: { [REPLICAS]: String(replicas) } },
    spec: { replicas, ...(hasNewTemplate ? { template: { spec: podSpec } } : {}) },
  }
}

/** Returns the merge patch that makes each Node use its own replica, or null. */
export const servicePatchOf = (service: SpreadService, nodes: readonly SpreadNode[]): object | null => {
  const { metadata, spec } = service
  const isSupported = nodes.every(
    ({ status }) => parseK3sVersion(status.nodeInfo.kubeletVersion)[1] >= SAME_NODE_SINCE,
  )
  if (!isSupported || spec.trafficDistribution !== undefined || DISTRIBUTION in metadata.annotations)
    return null
  return {
    metadata: {
      resourceVersion: metadata.resourceVersion,
      annotations: { [DISTRIBUTION]: 'PreferSameNode' },
    },
    spec: { trafficDistribution: 'PreferSameNode' },
  }
}

/** Returns the merge patch that restores k3s's single replica, or null if Drover hasn't set the replica count. */
export const deploymentResetOf = ({ metadata, spec }: SpreadDeployment): object | null => {
  const recorded = metadata.annotations[REPLICAS]
  if (recorded === undefined) return null
  return {
    metadata: { resourceVersion: metadata.resourceVersion, annotations: { [REPLICAS]: null } },
    spec: recorded === String(spec.replicas) ? { replicas: 1 } : {},
  }
}

export const serviceResetOf = ({ metadata, spec }: SpreadService): object | null => {
  const recorded = metadata.annotations[DISTRIBUTION]
  if (recorded === undefined) return null
  return {
    metadata: { resourceVersion: metadata.resourceVersion, annotations: { [DISTRIBUTION]: null } },
    spec: recorded === spec.trafficDistribution ? { trafficDistribution: null } : {},
  }
}
