import * as z from 'zod'

/** The fields of a `replicas.longhorn.io` object that say whether it has its volume's data. */
export const LonghornReplicaSchema = z.object({
  metadata: z.object({ namespace: z.string(), deletionTimestamp: z.string().optional() }),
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
  metadata: z.object({ name: z.string() }),
  status: z
    .object({
      robustness: z.string().optional(),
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

/**
 * Returns each volume's robustness, which is `unknown` while it is detached, and the Nodes that have one of
 * its replicas or are using it.
 */
export const volumeHealthOf = ({ replicas, volumes }: LonghornLists) => {
  const byVolume = Map.groupBy(replicas, ({ spec }) => spec.volumeName)
  return volumes.map((volume) => ({
    name: claimOf(volume),
    robustness: volume.status?.robustness ?? 'unknown',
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
