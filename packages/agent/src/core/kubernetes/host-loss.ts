// Finds the workloads that stop when a Node is lost. This works both for a Node that is already down and for
// a hypothetical failure.
import type { InspectionParams, InspectionReport } from '@drover/protocol/inspections'
import * as z from 'zod'
import { isStateless, SILENT_REASON } from '../failover/silent-node.ts'
import { hostPathsOf } from './host-paths.ts'
import { subjectOf } from './interruptions.ts'
import { type Job, jobNameOf, jobOf, type JobPod } from './jobs.ts'
import type { LonghornVolume } from './longhorn.ts'
import { evictionSecondsOf, type LostPods, outcomeOf, type Remainder } from './loss-outcome.ts'
import { PlacementNodeSchema, selectsNode } from './placement.ts'
import { type BoundVolume, findExclusiveClaims, findVolumeHomes } from './volume-homes.ts'
import {
  claimsOf,
  controllerOf,
  isLive,
  isServing,
  isUnschedulable,
  podNameOf,
  workloadOf,
} from './workload-pods.ts'

export const LossNodeSchema = PlacementNodeSchema.extend({
  status: PlacementNodeSchema.shape.status
    .unwrap()
    .extend({
      conditions: z
        .array(z.object({ type: z.string(), status: z.string(), reason: z.string().default('') }))
        .default([]),
      volumesAttached: z.array(z.object({ name: z.string() })).default([]),
    })
    .prefault({}),
})
type LossNode = z.infer<typeof LossNodeSchema>

type Objects = {
  readonly pods: readonly JobPod[]
  readonly nodes: readonly LossNode[]
  readonly volumes: readonly BoundVolume[]
  readonly longhorn: readonly LonghornVolume[]
  readonly jobs: readonly Job[]
  /**
   * Set if `workloadFailover` is on. `seconds` is how long stateless pods stay on an unreachable Node, and
   * `spared` lists the Deployments that aren't evicted early.
   */
  readonly earlyEviction: { readonly seconds: number; readonly spared: ReadonlySet<string> } | null
}

type Losses = Omit<InspectionReport<'host-loss'>, 'omitted'>
type Workload = Losses['workloads'][number]

const INGRESS_CONTROLLERS: ReadonlySet<string> = new Set([
  'traefik',
  'ingress-nginx',
  'haproxy-ingress',
  'kubernetes-ingress',
])

/** Returns `dns`, or the name of the ingress controller that a pod belongs to. */
const serviceOf = ({ metadata: { namespace, labels }, spec }: JobPod): string | null => {
  if (namespace === 'kube-system' && labels['k8s-app'] === 'kube-dns') return 'dns'
  const app = labels['app.kubernetes.io/name'] ?? ''
  return spec.restartPolicy === 'Always' && INGRESS_CONTROLLERS.has(app) ? app : null
}

/**
 * Names the Job or workload under which a pod is reported. A DaemonSet is reported only if it provides DNS or
 * ingress, because other DaemonSets serve only their own Node.
 */
const nameOf = (pod: JobPod): string | null =>
  jobOf(pod) ?? (serviceOf(pod) === null ? subjectOf(pod) : (workloadOf(pod) ?? subjectOf(pod)))

const isTrue = ({ status }: JobPod | LossNode, ...types: readonly string[]): boolean =>
  status.conditions.some((one) => types.includes(one.type) && one.status === 'True')

/** Kubernetes resets Ready on the pods of a dead Node, and leaves ContainersReady as it was. */
const wasReady = (pod: JobPod): boolean => isTrue(pod, 'Ready', 'ContainersReady')

/** A Node that Kubernetes has marked isn't silent. If its host hangs, its pods are evicted at once. */
const isLeftToKubernetes = (node: LossNode): boolean =>
  !isTrue(node, 'Ready') && node.status.conditions.every(({ reason }) => reason !== SILENT_REASON)

const indexObjects = (objects: Objects) => {
  const { nodes, volumes, jobs } = objects
  const notReady = new Set(
    nodes.filter((node) => !isTrue(node, 'Ready')).map(({ metadata }) => metadata.name),
  )
  const pods = objects.pods.filter((pod) => isLive(pod) || notReady.has(pod.spec.nodeName ?? ''))
  const live = Map.groupBy(pods.filter(isLive), ({ spec }) => spec.nodeName)
  const attached = nodes.flatMap(({ status }) => status.volumesAttached.map(({ name }) => name))
  const uses = pods.flatMap((pod) => claimsOf(pod).map((claim) => ({ claim, pod })))
  return {
    notReady,
    leftToKubernetes: new Set(nodes.filter(isLeftToKubernetes).map(({ metadata }) => metadata.name)),
    earlyEviction: objects.earlyEviction,
    byNode: Map.groupBy(pods, ({ spec }) => spec.nodeName),
    byName: Map.groupBy(pods, nameOf),
    byService: Map.groupBy(pods, serviceOf),
    byClaim: Map.groupBy(uses, ({ claim }) => claim),
    jobs: new Map(jobs.map((job) => [jobNameOf(job), job])),
    homes: findVolumeHomes(objects),
    exclusiveClaims: findExclusiveClaims(volumes, new Set(attached)),
    candidates: nodes.map((node) => ({ node, pods: live.get(node.metadata.name) ?? [] })),
  }
}
type ObjectIndex = ReturnType<typeof indexObjects>

/** The cluster without the Nodes in `gone`. */
type Scenario = Remainder & { readonly index: ObjectIndex; readonly gone: ReadonlySet<string> }

const scenarioWithout = (index: ObjectIndex, nodes: readonly string[]): Scenario => {
  const gone = new Set([...index.notReady, ...nodes])
  const lost = index.homes.filter((home) => home.nodes.every((node) => gone.has(node)))
  return {
    index,
    gone,
    candidates: index.candidates.filter(({ node }) => !gone.has(node.metadata.name)),
    lostClaims: new Set(lost.map(({ name }) => name)),
    exclusiveClaims: index.exclusiveClaims,
  }
}

const survives = (pod: JobPod, { gone, lostClaims }: Scenario): boolean =>
  isLive(pod) && !gone.has(pod.spec.nodeName ?? '') && !claimsOf(pod).some((claim) => lostClaims.has(claim))

/**
 * Returns the pods that depend on a Node. After a dead Node's pods are deleted, only their unschedulable
 * replacements still show the dependency.
 */
const podsDependingOn = (
  node: LossNode,
  claims: readonly string[],
  scenario: Scenario,
): readonly JobPod[] => {
  const { byNode, byClaim, notReady } = scenario.index
  const users = claims.flatMap((claim) => byClaim.get(claim) ?? []).map(({ pod }) => pod)
  const running = [...(byNode.get(node.metadata.name) ?? []), ...users].filter(wasReady)
  if (!notReady.has(node.metadata.name)) return [...new Set(running)]
  const pinned = (byNode.get(undefined) ?? []).filter(
    (pod) => selectsNode(pod, node) && !scenario.candidates.some((other) => selectsNode(pod, other.node)),
  )
  return [...new Set([...running, ...[...users, ...pinned].filter(isUnschedulable)])]
}

const stoppedServiceOf = (pod: JobPod, scenario: Scenario): Workload['service'] => {
  const service = serviceOf(pod)
  const pods = scenario.index.byService.get(service) ?? []
  if (service === null || pods.some((one) => isServing(one) && survives(one, scenario))) return null
  return service === 'dns' ? service : 'ingress'
}

/**
 * True if a ReplicaSet has no live pod left. A ReplicaSet replaces an evicted pod at once, so it must have
 * been scaled down or deleted.
 */
const isAbandoned = (all: readonly JobPod[]): boolean =>
  all.every((pod) => !isLive(pod) && controllerOf(pod)?.kind === 'ReplicaSet')

/**
 * True if other pods make up for a lost pod. Each pod of a StatefulSet or Job has its own work, so a pod that
 * doesn't return is a loss even if other pods are ready.
 */
const isReplaced = (pod: JobPod, outcome: Workload['outcome'], readyElsewhere: number): boolean => {
  if (readyElsewhere === 0) return outcome === 'moves' && !isLive(pod)
  const isDistinct = ['StatefulSet', 'Job'].includes(controllerOf(pod)?.kind ?? '')
  return !isDistinct || outcome === 'moves' || outcome === 'starting'
}

const stayOf = (name: string, pod: JobPod, { earlyEviction, leftToKubernetes }: ObjectIndex): number =>
  earlyEviction !== null &&
  isStateless(pod) &&
  !earlyEviction.spared.has(name) &&
  !leftToKubernetes.has(pod.spec.nodeName ?? '')
    ? earlyEviction.seconds
    : evictionSecondsOf(pod)

const assessWorkload = (
  name: string,
  pods: LostPods['pods'],
  scenario: Scenario,
): Omit<Workload, 'node'> | null => {
  const [pod] = pods
  const all = scenario.index.byName.get(name) ?? []
  const job = scenario.index.jobs.get(name)
  const others = all.filter((one) => survives(one, scenario))
  const readyElsewhere = others.filter(isServing).length
  if (isAbandoned(all) || (jobOf(pod) !== null && job === undefined)) return null
  const outcome = outcomeOf({ pods, unready: others.filter((one) => !isServing(one)), job }, scenario)
  if (isReplaced(pod, outcome, readyElsewhere)) return null
  const evictionSeconds = outcome === 'moves' ? stayOf(name, pod, scenario.index) : null
  return { name, service: stoppedServiceOf(pod, scenario), readyElsewhere, outcome, evictionSeconds }
}

/** Names the hostPath volumes with an application's files. Those of DaemonSets and operators serve the Node. */
const hostPathVolumesOn = (node: string, { byNode }: ObjectIndex): Losses['volumes'] => {
  const names = (byNode.get(node) ?? [])
    .filter((pod) => ['ReplicaSet', 'StatefulSet', undefined].includes(controllerOf(pod)?.kind))
    .flatMap((pod) =>
      hostPathsOf(pod.spec)
        .filter(({ holdsData }) => holdsData)
        .map(({ path }) => `hostPath ${path} of ${workloadOf(pod) ?? podNameOf(pod)}`.slice(0, 400)),
    )
  return [...new Set(names)].map((name) => ({ name, node, kind: 'local' }))
}

const lossOf = (target: LossNode, scenario: Scenario): Omit<Losses, 'notReady'> => {
  const node = target.metadata.name
  const volumes = scenario.index.homes
    .filter(({ name, nodes }) => scenario.lostClaims.has(name) && nodes.includes(node))
    .map(({ name, kind }) => ({ name, node, kind }))
  const claims = volumes.map(({ name }) => name)
  const byName = Map.groupBy(podsDependingOn(target, claims, scenario), nameOf)
  const workloads = [...byName].flatMap(([name, [pod, ...more]]) => {
    const found = name === null || pod === undefined ? null : assessWorkload(name, [pod, ...more], scenario)
    return found === null ? [] : [{ ...found, node }]
  })
  return { workloads, volumes: [...volumes, ...hostPathVolumesOn(node, scenario.index)] }
}

/** Adds a not-Ready placeholder for each deleted Node, because volumes and pods may still be tied to its name. */
const withDeletedNodes = (objects: Objects, names: readonly string[]): Objects => {
  const known = new Set(objects.nodes.map(({ metadata }) => metadata.name))
  const deleted = names
    .filter((name) => !known.has(name))
    .map((name) => LossNodeSchema.parse({ metadata: { name, labels: { 'kubernetes.io/hostname': name } } }))
  return { ...objects, nodes: [...objects.nodes, ...deleted] }
}

/** Lists, for each of the Nodes, the workloads that stop or wait without it, and the volumes that only it has. */
export const findLosses = (listed: Objects, { nodes, together }: InspectionParams<'host-loss'>): Losses => {
  const objects = withDeletedNodes(listed, nodes ?? [])
  const index = indexObjects(objects)
  const targets = objects.nodes.filter(({ metadata }) => nodes?.includes(metadata.name) ?? true)
  const names = targets.map(({ metadata }) => metadata.name)
  const shared = together ? scenarioWithout(index, names) : null
  const losses = targets.map((node) => lossOf(node, shared ?? scenarioWithout(index, [node.metadata.name])))
  return {
    notReady: names.filter((name) => index.notReady.has(name)),
    workloads: losses.flatMap(({ workloads }) => workloads),
    volumes: losses.flatMap(({ volumes }) => volumes),
  }
}
