import type { Claim, ClaimRef } from '@drover/protocol/volumes'
import * as z from 'zod'
import { matchesTerms, type PlacementNode, TermSchema } from '../kubernetes/placement.ts'
import { MetadataSchema } from '../kubernetes/workload.ts'
import {
  ClaimVolumesSchema,
  controllerOf,
  isServing,
  WorkloadPodSchema,
} from '../kubernetes/workload-pods.ts'

export const PROVISIONER = { 'pv.kubernetes.io/provisioned-by': 'rancher.io/local-path' } as const
export const HOSTNAME_LABEL = 'kubernetes.io/hostname'
/** Labels a workload that is stopped for a backup or a move. The value is its previous number of replicas. */
export const STOPPED_LABEL = 'drover.io/stopped-replicas'
/** On a restored PersistentVolume: `complete`, or `empty` and then `loading` while it awaits its dump. */
export const RESTORE_ANNOTATION = 'drover.io/restore'

export const claimsPathOf = (namespace: string) =>
  `/api/v1/namespaces/${namespace}/persistentvolumeclaims` as const
export const claimPathOf = ({ namespace, name }: ClaimRef) => `${claimsPathOf(namespace)}/${name}` as const
export const VOLUMES_PATH = '/api/v1/persistentvolumes'
export const STOPPED_QUERY = `labelSelector=${encodeURIComponent(STOPPED_LABEL)}`

const storage = z.object({ storage: z.string().default('') }).prefault({})

export const PvcSchema = z.object({
  metadata: MetadataSchema,
  spec: z.object({
    volumeName: z.string().default(''),
    storageClassName: z.string().default(''),
    accessModes: z.array(z.string()).default([]),
    resources: z.object({ requests: storage }).prefault({}),
  }),
  status: z.object({ phase: z.string().default('') }).prefault({}),
})
export type Pvc = z.infer<typeof PvcSchema>

const path = z.object({ path: z.string() }).optional()

export const PvSchema = z.object({
  metadata: MetadataSchema,
  spec: z.object({
    local: path,
    hostPath: path,
    csi: z.looseObject({ driver: z.string(), volumeHandle: z.string().optional() }).optional(),
    nfs: z.looseObject({}).optional(),
    mountOptions: z.array(z.string()).optional(),
    accessModes: z.array(z.string()).default([]),
    claimRef: z.object({ namespace: z.string(), name: z.string(), uid: z.string().optional() }).optional(),
    volumeMode: z.string().default('Filesystem'),
    persistentVolumeReclaimPolicy: z.string().default('Delete'),
    nodeAffinity: z.object({ required: z.object({ nodeSelectorTerms: z.array(TermSchema) }) }).optional(),
  }),
})
export type Pv = z.infer<typeof PvSchema>

export const ClaimPodSchema = WorkloadPodSchema.extend({
  metadata: WorkloadPodSchema.shape.metadata.extend({ uid: z.string().optional() }),
  spec: WorkloadPodSchema.shape.spec.extend({
    volumes: ClaimVolumesSchema,
  }),
})
export type ClaimPod = z.infer<typeof ClaimPodSchema>

const ContainersSchema = z
  .array(
    z.object({
      volumeMounts: z.array(z.object({ name: z.string(), readOnly: z.boolean().optional() })).default([]),
    }),
  )
  .default([])

/** A pod, with what says which of its claims it may write to. */
export const WritingPodSchema = ClaimPodSchema.extend({
  spec: ClaimPodSchema.shape.spec.extend({
    containers: ContainersSchema,
    initContainers: ContainersSchema,
    volumes: z
      .array(
        z.object({
          name: z.string().default(''),
          persistentVolumeClaim: z
            .object({ claimName: z.string().default(''), readOnly: z.boolean().optional() })
            .optional(),
        }),
      )
      .default([]),
  }),
})
type WritingPod = z.infer<typeof WritingPodSchema>

const mayWriteTo = ({ spec }: WritingPod, claim: string): boolean =>
  [...spec.containers, ...spec.initContainers]
    .flatMap(({ volumeMounts }) => volumeMounts)
    .filter(({ readOnly }) => readOnly !== true)
    .map(({ name }) => spec.volumes.find((volume) => volume.name === name)?.persistentVolumeClaim)
    .some((source) => source?.claimName === claim && source.readOnly !== true)

export const usesClaim = ({ metadata, spec }: ClaimPod, { namespace, name }: ClaimRef): boolean =>
  metadata.namespace === namespace &&
  spec.volumes.some((one) => one.persistentVolumeClaim?.claimName === name)

export const hasEnded = ({ status: { phase } }: ClaimPod): boolean =>
  phase === 'Succeeded' || phase === 'Failed'

type PodsAndNodes = {
  readonly pods: readonly WritingPod[]
  readonly nodes: readonly PlacementNode['metadata'][]
}

const onlyOf = (names: readonly string[]): string | undefined =>
  new Set(names).size === 1 ? names[0] : undefined

/**
 * Returns the Node that has a volume's folder. If the affinity allows several Nodes, as for most `hostPath`
 * volumes, this is the Node of the claim's pods. If the Node has left the cluster, its name is taken from the
 * affinity.
 */
export const nodeOfVolume = ({ spec }: Pv, { pods, nodes }: PodsAndNodes): string | undefined => {
  const terms = spec.nodeAffinity?.required.nodeSelectorTerms ?? []
  const selected = nodes.filter((node) => matchesTerms(terms, node)).map(({ name }) => name)
  if (selected.length > 1) return onlyOf(pods.flatMap((pod) => pod.spec.nodeName ?? []))
  const requirements = terms.flatMap((term) => [...term.matchExpressions, ...term.matchFields])
  const named = requirements.filter(({ operator }) => operator === 'In')
  const byName = named.find(({ key }) => key === HOSTNAME_LABEL || key === 'metadata.name')
  return selected[0] ?? onlyOf(byName?.values ?? named.flatMap(({ values }) => values))
}

const localFolderOf = (pv: Pv, surroundings: PodsAndNodes): NonNullable<Claim['volume']>['local'] => {
  const { local, hostPath, volumeMode } = pv.spec
  const folder = (local ?? hostPath)?.path
  const node = folder === undefined || volumeMode === 'Block' ? undefined : nodeOfVolume(pv, surroundings)
  return node === undefined || folder === undefined
    ? null
    : { node: node.slice(0, 253), path: folder.slice(0, 4096) }
}

/** Such a driver mounts a file server's folder, whatever access mode the claim has asked for. */
const FILE_SERVER_DRIVER = /nfs|smb/

const isShared = ({ csi, accessModes }: Pv['spec']): boolean =>
  csi === undefined ||
  FILE_SERVER_DRIVER.test(csi.driver) ||
  accessModes.some((mode) => mode.endsWith('Many'))

const mountOf = ({ spec }: Pv, { pods }: PodsAndNodes): NonNullable<Claim['volume']>['mount'] => {
  const { csi, nfs, volumeMode } = spec
  if ((csi ?? nfs) === undefined || volumeMode === 'Block') return undefined
  const running = pods.filter(
    ({ metadata, status }) => status.phase === 'Running' && metadata.deletionTimestamp === undefined,
  )
  // A pod on a dead host stays Running, but isn't ready.
  const pod = running.find(isServing) ?? running[0]
  return {
    isShared: isShared(spec),
    pod: pod === undefined ? null : { node: pod.spec.nodeName ?? '', uid: pod.metadata.uid ?? '' },
  }
}

const volumeOf = (pv: Pv, surroundings: PodsAndNodes): Claim['volume'] => {
  const progress = pv.metadata.annotations[RESTORE_ANNOTATION]
  const restore = progress === 'complete' ? progress : 'incomplete'
  const mount = mountOf(pv, surroundings)
  return {
    name: pv.metadata.name,
    local: localFolderOf(pv, surroundings),
    ...(mount && { mount }),
    restore: progress === undefined ? null : restore,
  }
}

const MAX_METADATA_CHARS = 4_000
/** A host runs at most 110 pods by default. Only a shared volume has more, and it belongs to no set. */
const MAX_WRITERS = 110

/** Keeps the shortest entries that fit, so that no claim can make a report too large. */
const entriesWithinSizeLimit = (entries: readonly (readonly [string, string])[]): Record<string, string> => {
  let chars = 0
  const shortestFirst = entries.toSorted((a, b) => a[1].length - b[1].length)
  return Object.fromEntries(
    shortestFirst.filter((entry) => (chars += JSON.stringify(entry).length) <= MAX_METADATA_CHARS),
  )
}

/** The annotations with which Kubernetes records a claim's binding. */
export const BINDING_ANNOTATION =
  /^(?:pv\.kubernetes\.io\/|volume\.(?:beta\.)?kubernetes\.io\/(?!storage-class$))/

export const describeClaim = (
  { metadata, spec }: Pvc,
  pv: Pv | undefined,
  { pods, ...others }: PodsAndNodes,
): Claim => {
  const users = pods.filter((pod) => usesClaim(pod, metadata) && !hasEnded(pod))
  const writers = users
    .filter((pod) => mayWriteTo(pod, metadata.name))
    .flatMap((pod) => pod.metadata.uid ?? [])
  return {
    template: {
      namespace: metadata.namespace,
      name: metadata.name,
      labels: entriesWithinSizeLimit(Object.entries(metadata.labels)),
      annotations: entriesWithinSizeLimit(
        Object.entries(metadata.annotations).filter(([key]) => !BINDING_ANNOTATION.test(key)),
      ),
      storageClass: spec.storageClassName,
      capacity: spec.resources.requests.storage.slice(0, 64),
      accessModes: [...new Set(spec.accessModes)],
      reclaimPolicy: pv?.spec.persistentVolumeReclaimPolicy ?? 'Delete',
    },
    uid: metadata.uid,
    isDeleting: metadata.deletionTimestamp !== undefined,
    volume: pv === undefined ? null : volumeOf(pv, { ...others, pods: users }),
    pods: users.length,
    barePod: users.find((pod) => controllerOf(pod) === undefined)?.metadata.name ?? null,
    writers: writers.slice(0, MAX_WRITERS),
  }
}
