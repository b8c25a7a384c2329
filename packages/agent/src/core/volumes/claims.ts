import type { Claim, ClaimRef } from '@drover/protocol/volumes'
import * as z from 'zod'
import { MetadataSchema } from '../kubernetes/workload.ts'
import { controllerOf, WorkloadPodSchema } from '../kubernetes/workload-pods.ts'

export const PROVISIONER = { 'pv.kubernetes.io/provisioned-by': 'rancher.io/local-path' } as const
export const HOSTNAME_LABEL = 'kubernetes.io/hostname'
/** On a workload that is scaled to zero for a backup. Its value is the number of replicas before. */
export const STOPPED_LABEL = 'drover.io/stopped-replicas'
/** On a restored PersistentVolume: `complete`, or `empty` and then `loading` while it awaits its dump. */
export const RESTORE_ANNOTATION = 'drover.io/restore'

export const claimsPathOf = (namespace: string) =>
  `/api/v1/namespaces/${namespace}/persistentvolumeclaims` as const
export const VOLUMES_PATH = '/api/v1/persistentvolumes'
export const STOPPED_WORKLOAD_LISTS = ['deployments', 'statefulsets'].map(
  (kind) => [kind, `/apis/apps/v1/${kind}?labelSelector=${encodeURIComponent(STOPPED_LABEL)}`] as const,
)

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
const TermSchema = z.object({
  matchExpressions: z
    .array(z.object({ key: z.string(), values: z.array(z.string()).default([]) }))
    .default([]),
})

export const PvSchema = z.object({
  metadata: MetadataSchema,
  spec: z.object({
    local: path,
    hostPath: path,
    persistentVolumeReclaimPolicy: z.string().default('Delete'),
    nodeAffinity: z.object({ required: z.object({ nodeSelectorTerms: z.array(TermSchema) }) }).optional(),
  }),
})
export type Pv = z.infer<typeof PvSchema>

export const ClaimPodSchema = WorkloadPodSchema.extend({
  spec: WorkloadPodSchema.shape.spec.extend({
    volumes: z
      .array(
        z.object({ name: z.string(), persistentVolumeClaim: z.object({ claimName: z.string() }).optional() }),
      )
      .default([]),
    containers: z
      .array(
        z.object({ name: z.string(), volumeMounts: z.array(z.object({ name: z.string() })).default([]) }),
      )
      .default([]),
  }),
})
export type ClaimPod = z.infer<typeof ClaimPodSchema>

const volumeNamesFor = ({ metadata, spec }: ClaimPod, { namespace, name }: ClaimRef): readonly string[] =>
  spec.volumes
    .filter((one) => metadata.namespace === namespace && one.persistentVolumeClaim?.claimName === name)
    .map((one) => one.name)

export const usesClaim = (pod: ClaimPod, claim: ClaimRef): boolean => volumeNamesFor(pod, claim).length > 0

export const hasEnded = ({ status: { phase } }: ClaimPod): boolean =>
  phase === 'Succeeded' || phase === 'Failed'

/** Returns the first container that mounts the claim. */
export const containerFor = (pod: ClaimPod, claim: ClaimRef): string | undefined => {
  const names = volumeNamesFor(pod, claim)
  return pod.spec.containers.find(({ volumeMounts }) => volumeMounts.some(({ name }) => names.includes(name)))
    ?.name
}

const localFolderOf = ({ metadata, spec }: Pv): NonNullable<Claim['volume']>['local'] => {
  const expressions = spec.nodeAffinity?.required.nodeSelectorTerms.flatMap((term) => term.matchExpressions)
  const node = expressions?.find(({ key }) => key === HOSTNAME_LABEL)?.values[0]
  const folder = (spec.local ?? spec.hostPath)?.path
  const isManaged = Object.entries(PROVISIONER).every(([key, value]) => metadata.annotations[key] === value)
  return isManaged && node !== undefined && folder !== undefined
    ? { node: node.slice(0, 253), path: folder.slice(0, 4096) }
    : null
}

const volumeOf = (pv: Pv): Claim['volume'] => {
  const progress = pv.metadata.annotations[RESTORE_ANNOTATION]
  const restore = progress === 'complete' ? progress : 'incomplete'
  return {
    name: pv.metadata.name,
    local: localFolderOf(pv),
    restore: progress === undefined ? null : restore,
  }
}

const MAX_METADATA_CHARS = 4_000

/** Keeps the shortest entries that fit, so that no claim can make a report too large. */
const limited = (entries: readonly (readonly [string, string])[]): Record<string, string> => {
  let chars = 0
  const shortestFirst = entries.toSorted((a, b) => a[1].length - b[1].length)
  return Object.fromEntries(
    shortestFirst.filter((entry) => (chars += JSON.stringify(entry).length) <= MAX_METADATA_CHARS),
  )
}

const BINDING_ANNOTATION = /^(?:pv|volume)\.(?:beta\.)?kubernetes\.io\//

export const describeClaim = (
  { metadata, spec }: Pvc,
  pv: Pv | undefined,
  pods: readonly ClaimPod[],
): Claim => {
  const users = pods.filter((pod) => usesClaim(pod, metadata) && !hasEnded(pod))
  return {
    template: {
      namespace: metadata.namespace,
      name: metadata.name,
      labels: limited(Object.entries(metadata.labels)),
      annotations: limited(
        Object.entries(metadata.annotations).filter(([key]) => !BINDING_ANNOTATION.test(key)),
      ),
      storageClass: spec.storageClassName,
      capacity: spec.resources.requests.storage.slice(0, 64),
      accessModes: [...new Set(spec.accessModes)],
      reclaimPolicy: pv?.spec.persistentVolumeReclaimPolicy ?? 'Delete',
    },
    uid: metadata.uid,
    isDeleting: metadata.deletionTimestamp !== undefined,
    volume: pv === undefined ? null : volumeOf(pv),
    pods: users.length,
    barePod: users.find((pod) => controllerOf(pod) === undefined)?.metadata.name ?? null,
  }
}
