// What is down in a cluster, from one reading of its API. The CLI and the hosts report it without the coordinator.
import * as z from 'zod'
import { IGNORE_HEALTH_LABEL } from '../facts/applications.ts'
import { formatPackageList, pluralize } from '../messages/format-text.ts'
import { formatNameList } from '../messages/host-names.ts'
import { isServing, workloadOf, type WorkloadPod, WorkloadPodSchema } from './workload-pod.ts'

export const ListedNodeSchema = z.lazy(() =>
  z.object({
    metadata: z.object({ name: z.string() }),
    status: z.object({
      addresses: z.array(z.object({ address: z.string() })).default([]),
      conditions: z.array(z.object({ type: z.string(), status: z.string() })).default([]),
    }),
  }),
)

/** A Deployment, StatefulSet or DaemonSet. */
export const ListedWorkloadSchema = z.lazy(() =>
  z.object({
    metadata: WorkloadPodSchema.shape.metadata,
    spec: z.object({ replicas: z.number().optional() }),
    status: z
      .object({ desiredNumberScheduled: z.number(), readyReplicas: z.number(), numberReady: z.number() })
      .partial()
      .prefault({}),
  }),
)
type ListedWorkload = z.infer<typeof ListedWorkloadSchema> & { readonly kind: string }

/** Why the cluster couldn't be read. */
type Unread = { readonly error: string }

export type ClusterObjects =
  | Unread
  | {
      readonly nodes: readonly z.infer<typeof ListedNodeSchema>[]
      readonly workloads: readonly ListedWorkload[]
      readonly pods: readonly WorkloadPod[]
    }

/** `confirmed`: Kubernetes has marked it NotReady, which can take a minute. */
type LostNode = { readonly name: string; readonly addresses: readonly string[]; readonly confirmed: boolean }

export type ClusterDamage =
  | Unread
  | {
      readonly nodes: readonly LostNode[]
      /** The workloads without a ready pod, such as `Deployment shop/web`. */
      readonly down: readonly string[]
      /** The workloads whose only ready pods are on lost Nodes that aren't confirmed. */
      readonly presumedDown: readonly string[]
    }

const nameOf = ({ kind, metadata }: ListedWorkload): string =>
  `${kind} ${metadata.namespace}/${metadata.name}`

const isIgnored = ({ metadata }: Pick<WorkloadPod, 'metadata'>): boolean =>
  metadata.labels[IGNORE_HEALTH_LABEL] === 'true'

const wantsPods = ({ metadata, spec, status }: ListedWorkload): boolean =>
  metadata.deletionTimestamp === undefined && (spec.replicas ?? status.desiredNumberScheduled) !== 0

const isSystem = (workload: string): boolean => workload.includes(' kube-system/')

/**
 * A workload is down while it has no ready pod on a working Node. `silent` has the names or addresses of the
 * hosts that don't answer, whose pods Kubernetes may still call ready.
 */
export const judgeCluster = (objects: ClusterObjects, silent: readonly string[] = []): ClusterDamage => {
  if ('error' in objects) return objects
  const { workloads, pods } = objects
  const nodes = objects.nodes
    .map(({ metadata: { name }, status }) => ({
      name,
      addresses: status.addresses.map(({ address }) => address),
      confirmed: !status.conditions.some((one) => one.type === 'Ready' && one.status === 'True'),
    }))
    .filter(
      ({ name, addresses, confirmed }) =>
        confirmed || [name, ...addresses].some((one) => silent.includes(one)),
    )
  const groups = Map.groupBy(pods, workloadOf)
  const exempt = new Set(workloads.filter((one) => isIgnored(one) || !wantsPods(one)).map(nameOf))
  // Pods can't show a workload that has none.
  const unmet = workloads.filter(({ status }) => (status.readyReplicas ?? status.numberReady ?? 0) === 0)
  const watched = [...new Set([...groups.keys(), ...unmet.map(nameOf)])]
    .filter((name) => name !== null)
    .filter((name) => !exempt.has(name) && groups.get(name)?.every(isIgnored) !== true)
    .toSorted((a, b) => Number(isSystem(a)) - Number(isSystem(b)))
  const downWithout = (lost: readonly LostNode[]): readonly string[] => {
    const works = (pod: WorkloadPod) => isServing(pod) && !lost.some(({ name }) => name === pod.spec.nodeName)
    return watched.filter((name) => groups.get(name)?.some(works) !== true)
  }
  const down = downWithout(nodes.filter(({ confirmed }) => confirmed))
  return { nodes, down, presumedDown: downWithout(nodes).filter((name) => !down.includes(name)) }
}

/**
 * Names up to `max` workloads in a line. A ready pod may depend on one that is down, so nothing is said to
 * work.
 */
export const describeClusterDamage = (damage: ClusterDamage, max: number): readonly string[] => {
  if ('error' in damage) return [`Drover doesn't know which workloads are down: ${damage.error}.`]
  const { nodes, down, presumedDown } = damage
  const list = (packages: readonly string[]): string =>
    formatPackageList({ count: packages.length, packages }, max)
  const lost = nodes.filter(({ confirmed }) => confirmed).map(({ name }) => name)
  const silent = nodes.filter(({ confirmed }) => !confirmed).map(({ name }) => name)
  return [
    lost.length > 0 && `${formatNameList(lost)} ${lost.length === 1 ? 'is' : 'are'} down (NotReady).`,
    silent.length > 0 &&
      `There is no answer from ${formatNameList(silent)}, which Kubernetes hasn't marked NotReady yet.`,
    down.length > 0 && `No ready pod is left for ${pluralize(down.length, 'workload')}: ${list(down)}.`,
    presumedDown.length > 0 &&
      `Without ${formatNameList(silent)}, no ready pod is left for ${list(presumedDown)}.`,
    down.length + presumedDown.length === 0 && 'No workload is without a ready pod.',
  ].filter((line) => line !== false)
}
