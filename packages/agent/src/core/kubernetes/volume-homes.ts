// Finds the Nodes that have each volume's data, and the volumes that only one Node can use at a time.
import * as z from 'zod'
import type { LonghornVolume } from './longhorn.ts'
import { matchesTerms, type PlacedPod, type PlacementNode, TermSchema } from './placement.ts'
import { claimsOf } from './workload-pods.ts'

export const BoundVolumeSchema = z.object({
  metadata: z.object({ name: z.string() }),
  spec: z.object({
    claimRef: z.object({ namespace: z.string(), name: z.string() }).optional(),
    accessModes: z.array(z.string()).default([]),
    local: z.unknown().optional(),
    hostPath: z.unknown().optional(),
    csi: z.object({ driver: z.string(), volumeHandle: z.string() }).optional(),
    nodeAffinity: z.object({ required: z.object({ nodeSelectorTerms: z.array(TermSchema) }) }).optional(),
  }),
  status: z.object({ phase: z.string().default('Bound') }).prefault({}),
})
export type BoundVolume = z.infer<typeof BoundVolumeSchema>

/** `name` is `NAMESPACE/CLAIM`. The volume's data is lost if all of `nodes` are lost. */
export type VolumeHome = {
  readonly name: string
  readonly kind: 'local' | 'longhorn'
  readonly nodes: readonly string[]
}

type Objects = {
  readonly pods: readonly PlacedPod[]
  readonly nodes: readonly PlacementNode[]
  readonly volumes: readonly BoundVolume[]
  readonly longhorn: readonly LonghornVolume[]
}

/**
 * Names a bound volume after its claim. A released volume keeps its own name, because a new claim may have
 * reused the old claim's name.
 */
const nameOf = ({ metadata, spec: { claimRef }, status }: BoundVolume): string =>
  claimRef === undefined || status.phase !== 'Bound'
    ? metadata.name
    : `${claimRef.namespace}/${claimRef.name}`

/**
 * Returns the Nodes that hold a volume's data. A CSI driver for local disks, such as TopoLVM, names the Node
 * in the volume's affinity. A driver for cloud disks names a zone instead, so no Node holds that data.
 */
const nodesWithData = (
  { spec }: BoundVolume,
  { nodes }: Objects,
  users: readonly string[],
): readonly string[] => {
  const terms = spec.nodeAffinity?.required.nodeSelectorTerms ?? []
  const isFolder = (spec.local ?? spec.hostPath) !== undefined
  if (terms.length === 0) return isFolder ? users : []
  const selected = nodes
    .filter(({ metadata }) => matchesTerms(terms, metadata))
    .map(({ metadata }) => metadata.name)
  if (isFolder) return selected.length > 1 ? users : selected
  const named = terms.flatMap(({ matchExpressions }) => matchExpressions).flatMap(({ values }) => values)
  return selected.filter((node) => named.includes(node))
}

/** Lists the volumes whose data is on the cluster's own Nodes. */
export const findVolumeHomes = (objects: Objects): readonly VolumeHome[] => {
  const uses = objects.pods.flatMap((pod) =>
    claimsOf(pod).map((claim) => ({ claim, node: pod.spec.nodeName })),
  )
  const byClaim = Map.groupBy(uses, ({ claim }) => claim)
  const local = objects.volumes
    .filter(({ spec }) => spec.claimRef !== undefined)
    .map((volume): VolumeHome => {
      const name = nameOf(volume)
      const users = (byClaim.get(name) ?? []).flatMap(({ node }) => node ?? [])
      return { name, kind: 'local', nodes: nodesWithData(volume, objects, [...new Set(users)]) }
    })
  const replicated = objects.longhorn.map(({ name, nodes }): VolumeHome => ({
    name,
    kind: 'longhorn',
    nodes,
  }))
  const names = new Set(replicated.map(({ name }) => name))
  return [...local.filter(({ name, nodes }) => nodes.length > 0 && !names.has(name)), ...replicated]
}

/**
 * Returns the claims whose volumes can be attached to only one Node at a time. `attached` has the names of
 * the attached volumes, from the Nodes' status.
 */
export const findExclusiveClaims = (
  volumes: readonly BoundVolume[],
  attached: ReadonlySet<string>,
): ReadonlySet<string> =>
  new Set(
    volumes
      .filter(({ spec }) => spec.accessModes.every((mode) => mode.startsWith('ReadWriteOnce')))
      .filter(
        ({ spec: { csi } }) => csi && attached.has(`kubernetes.io/csi/${csi.driver}^${csi.volumeHandle}`),
      )
      .map(nameOf),
  )
