import type { ApplicationProblem } from '@drover/protocol/health'
import * as z from 'zod'
import { ConditionsSchema } from './workload.ts'

/** The fields of a `replicas.longhorn.io` object that say whether it has its volume's data. */
export const LonghornReplicaSchema = z.object({
  metadata: z.object({
    namespace: z.string(),
    creationTimestamp: z.string().optional(),
    deletionTimestamp: z.string().optional(),
  }),
  spec: z.object({
    volumeName: z.string(),
    nodeID: z.string().default(''),
    healthyAt: z.string().default(''),
    failedAt: z.string().default(''),
  }),
})
export type LonghornReplica = z.infer<typeof LonghornReplicaSchema>

/** The fields of a `volumes.longhorn.io` object that name its PersistentVolumeClaim and its health. */
export const LonghornVolumeSchema = z.object({
  metadata: z.object({
    name: z.string(),
    namespace: z.string().optional(),
    creationTimestamp: z.string().optional(),
    deletionTimestamp: z.string().optional(),
  }),
  status: z
    .object({
      robustness: z.string().optional(),
      lastDegradedAt: z.string().optional(),
      conditions: ConditionsSchema.optional().catch(undefined),
      currentNodeID: z.string().optional(),
      kubernetesStatus: z
        .object({ namespace: z.string().default(''), pvcName: z.string().default('') })
        .optional(),
    })
    .optional(),
})

/**
 * The fields of a Kubernetes Node that say whether it is Ready and schedulable, so that its Longhorn replicas
 * count as available.
 */
export const KubeNodeSchema = z.object({
  metadata: z.object({ name: z.string() }),
  spec: z.object({ unschedulable: z.boolean().optional() }).optional(),
  status: z
    .object({ conditions: z.array(z.object({ type: z.string(), status: z.string() })).default([]) })
    .optional(),
})

/** The Longhorn replicas, Longhorn volumes and Nodes listed from the Kubernetes API. */
export type LonghornLists = {
  readonly replicas: readonly LonghornReplica[]
  readonly volumes: readonly z.infer<typeof LonghornVolumeSchema>[]
  readonly nodes: readonly z.infer<typeof KubeNodeSchema>[]
}

/** A Longhorn volume, and where its data is. */
export type LonghornVolume = {
  /** The volume's PersistentVolumeClaim as `namespace/name`, or the volume name if it has no claim. */
  readonly name: string
  /** The Nodes with a healthy replica. For a faulted volume, those with a replica that can be salvaged. */
  readonly nodes: readonly string[]
  /** The subset of `nodes` that is Ready and not cordoned. */
  readonly available: readonly string[]
}

const isAvailable = ({ spec, status }: LonghornLists['nodes'][number]): boolean =>
  spec?.unschedulable !== true &&
  status?.conditions.some(({ type, status: is }) => type === 'Ready' && is === 'True') === true

const claimOf = ({ metadata, status }: LonghornLists['volumes'][number]): string => {
  const { namespace = '', pvcName = '' } = status?.kubernetesStatus ?? {}
  return pvcName === '' ? metadata.name : `${namespace}/${pvcName}`
}

/** The volumes that have data, sorted by name. A replica without `healthyAt` is unused or still rebuilding. */
export const longhornVolumes = ({ replicas, volumes, nodes }: LonghornLists): readonly LonghornVolume[] => {
  const claims = new Map(volumes.map((volume) => [volume.metadata.name, claimOf(volume)]))
  const available = new Set(nodes.filter(isAvailable).map(({ metadata }) => metadata.name))
  const withData = replicas.filter(
    ({ metadata, spec }) =>
      spec.healthyAt !== '' && spec.nodeID !== '' && metadata.deletionTimestamp === undefined,
  )
  return [...Map.groupBy(withData, ({ spec }) => spec.volumeName)]
    .map(([volume, all]) => {
      const healthy = all.filter(({ spec }) => spec.failedAt === '')
      const holders = [
        ...new Set((healthy.length > 0 ? healthy : all).map(({ spec }) => spec.nodeID)),
      ].toSorted()
      return {
        name: claims.get(volume) ?? volume,
        nodes: holders,
        available: holders.filter((node) => available.has(node)),
      }
    })
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
}

type VolumeObject = LonghornLists['volumes'][number]

const scheduledConditionOf = ({ status }: VolumeObject) =>
  status?.conditions?.find(({ type }) => type === 'Scheduled')

/**
 * A replica that is being built has a Node, but no `healthyAt`. Longhorn is about to reuse a failed one on a
 * working Node, unless it can't schedule it.
 */
const isRebuilding = (
  volume: VolumeObject,
  replicas: readonly LonghornReplica[],
  working: readonly string[],
): boolean =>
  volume.status?.robustness === 'degraded' &&
  replicas.some(
    ({ metadata, spec: { nodeID, healthyAt, failedAt } }) =>
      metadata.deletionTimestamp === undefined &&
      working.includes(nodeID) &&
      (failedAt === '' ? healthyAt === '' : scheduledConditionOf(volume)?.status !== 'False'),
  )

/**
 * Returns each volume's robustness, which is `unknown` while it is detached, and the Nodes that have one of
 * its replicas or are using it. `rebuildSources` has the Nodes whose loss would break off its rebuild.
 */
export const volumeHealthOf = ({ replicas, volumes, nodes }: LonghornLists) => {
  const byVolume = Map.groupBy(replicas, ({ spec }) => spec.volumeName)
  const working = nodes.filter(isAvailable).map(({ metadata }) => metadata.name)
  const sourcesOf = (volume: VolumeObject, own: readonly LonghornReplica[] = []) =>
    isRebuilding(volume, own, working)
      ? [
          volume.status?.currentNodeID,
          ...own.flatMap(({ spec }) => (spec.failedAt === '' ? spec.nodeID : [])),
        ]
      : []
  return volumes.map((volume) => ({
    name: claimOf(volume),
    robustness: volume.status?.robustness ?? 'unknown',
    rebuildSources: sourcesOf(volume, byVolume.get(volume.metadata.name)),
    nodes: [
      volume.status?.currentNodeID,
      ...(byVolume.get(volume.metadata.name) ?? []).map(({ spec }) => spec.nodeID),
    ],
  }))
}

/** Returns the Longhorn volumes that have data on this Node and on no other available Node. */
export const volumesWithLastReplicaOn = (
  volumes: readonly LonghornVolume[],
  node: string,
): readonly string[] =>
  volumes
    .filter(({ nodes, available }) => nodes.includes(node) && available.every((other) => other === node))
    .map(({ name }) => name)

const MAX_NAMES = 20

/** Finds the volumes that are faulted, or that a snapshot from the time `snapshotAt` has no replica of. */
export const risksOf = ({ replicas, volumes }: LonghornLists, snapshotAt: number | null) => {
  const isNewer = ({ metadata }: VolumeObject | LonghornReplica): boolean =>
    Date.parse(metadata.creationTimestamp ?? '') >= Math.floor((snapshotAt ?? Infinity) / 1000) * 1000
  const withData = Map.groupBy(
    replicas.filter(({ spec }) => spec.healthyAt !== '' && spec.failedAt === ''),
    ({ spec }) => spec.volumeName,
  )
  const list = (isMeant: (volume: VolumeObject) => boolean) => {
    const names = volumes.filter(isMeant).map(claimOf)
    return { count: names.length, names: names.toSorted().slice(0, MAX_NAMES) }
  }
  return {
    total: volumes.length,
    faulted: list(({ status }) => status?.robustness === 'faulted'),
    newer: list(isNewer),
    rebuilt: list(
      (volume) => !isNewer(volume) && withData.get(volume.metadata.name)?.every(isNewer) === true,
    ),
  }
}

type VolumeFault = Pick<ApplicationProblem, 'namespace' | 'name' | 'object' | 'reason' | 'evidence'>

/** Longhorn salvages a faulted volume by itself if it can. */
const SALVAGE_MS = 45_000
/** By default, Longhorn waits ten minutes for a replica to return before it builds another. */
const DEGRADED_MS = 900_000

const subjectOf = ({ metadata, status }: VolumeObject): Omit<VolumeFault, 'reason'> => {
  const { namespace = '', pvcName = '' } = status?.kubernetesStatus ?? {}
  return pvcName === '' || namespace === ''
    ? { namespace: metadata.namespace ?? 'longhorn-system', name: metadata.name, object: metadata.name }
    : { namespace, name: pvcName, object: metadata.name }
}

const explainDegraded = (volume: VolumeObject): string => {
  const scheduled = scheduledConditionOf(volume)
  return scheduled?.status === 'False'
    ? `a replica can't be scheduled${scheduled.message === '' ? '' : ` (${scheduled.message})`}`
    : 'it has fewer healthy replicas than it should'
}

/** Judges a volume that has been faulted, or degraded, for `seenForMs`. Returns null if that may still pass. */
export const volumeFaultOf = (
  volume: VolumeObject,
  { seenForMs, now }: { readonly seenForMs: number; readonly now: number },
): VolumeFault | null => {
  const { robustness, lastDegradedAt = '' } = volume.status ?? {}
  if (seenForMs < SALVAGE_MS || volume.metadata.deletionTimestamp !== undefined) return null
  if (robustness === 'faulted') return { ...subjectOf(volume), reason: 'VolumeFaulted' }
  return seenForMs >= DEGRADED_MS || now - Date.parse(lastDegradedAt) >= DEGRADED_MS
    ? { ...subjectOf(volume), reason: 'VolumeDegraded', evidence: explainDegraded(volume) }
    : null
}
