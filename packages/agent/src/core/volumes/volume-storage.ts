// Where the data of a CSI or NFS volume is.
import { type Claim, MAX_VOLUME_SOURCE_CHARS } from '@drover/protocol/volumes'
import * as z from 'zod'
import type { LonghornReplica } from '../kubernetes/longhorn.ts'
import { type Pv, PvSchema } from './claims.ts'

/** What creates the PersistentVolume again. The rest of its spec follows from its claim. */
export const VolumeSourceSchema = z.object({
  annotations: z.record(z.string(), z.string()),
  spec: PvSchema.shape.spec.pick({
    csi: true,
    nfs: true,
    mountOptions: true,
    volumeMode: true,
    nodeAffinity: true,
  }),
})

export const isOnLonghorn = ({ spec }: Pv): boolean => spec.csi?.driver === 'driver.longhorn.io'

export const describeStorage = (
  pv: Pv,
  replicas: readonly LonghornReplica[],
): Pick<NonNullable<Claim['volume']>, 'source' | 'dataNodes'> => {
  if ((pv.spec.csi ?? pv.spec.nfs) === undefined) return {}
  const source = sourceOf(pv)
  const dataNodes = dataNodesOf(pv, replicas)
  return { ...(source.length <= MAX_VOLUME_SOURCE_CHARS && { source }), ...(dataNodes && { dataNodes }) }
}

/** A provisioner deletes only the volumes that have its annotations. */
const PROVISIONER_ANNOTATION = /^(?:pv\.kubernetes\.io\/provisioned-by|volume\.kubernetes\.io\/provisioner-)/

const sourceOf = ({ metadata, spec }: Pv): string => {
  const own = Object.entries(metadata.annotations).filter(([key]) => PROVISIONER_ANNOTATION.test(key))
  return JSON.stringify(VolumeSourceSchema.parse({ annotations: Object.fromEntries(own), spec }))
}

/** A driver for local disks, such as TopoLVM, names a Node in the affinity. One for cloud disks names a zone. */
const NODE_KEY = /\/(?:hostname|node(?:name|id)?)$/

const dataNodesOf = (pv: Pv, replicas: readonly LonghornReplica[]): string[] | undefined => {
  const { csi, nodeAffinity } = pv.spec
  if (isOnLonghorn(pv)) {
    const own = replicas.filter(({ spec }) => spec.volumeName === csi?.volumeHandle && spec.healthyAt !== '')
    return [...new Set(own.map(({ spec }) => spec.nodeID).filter((node) => node !== ''))]
  }
  const named = (nodeAffinity?.required.nodeSelectorTerms ?? [])
    .flatMap(({ matchExpressions }) => matchExpressions)
    .flatMap(({ key, operator, values }) => (operator === 'In' && NODE_KEY.test(key) ? values : []))
  return csi === undefined || named.length === 0 ? undefined : named
}
