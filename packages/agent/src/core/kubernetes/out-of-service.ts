// Kubernetes's non-graceful node shutdown. The Node alone records that its host was declared off.
import * as z from 'zod'
import { parseJsonAs } from '../json.ts'

export const OUT_OF_SERVICE_TAINT = {
  key: 'node.kubernetes.io/out-of-service',
  value: 'nodeshutdown',
  effect: 'NoExecute',
} as const

/**
 * Holds the `timeAdded` of Drover's taint, in seconds. A taint that someone sets after removing Drover's has
 * another time or none, so it isn't mistaken for Drover's.
 */
export const DECLARED_OFF_LABEL = 'drover/declared-off'

export const ServiceNodeSchema = z.lazy(() =>
  z.object({
    metadata: z.object({
      name: z.string(),
      resourceVersion: z.string().optional(),
      labels: z.record(z.string(), z.string()).default({}),
    }),
    spec: z
      .object({
        taints: z.array(z.looseObject({ key: z.string(), timeAdded: z.string().nullish() })).default([]),
      })
      .prefault({}),
    status: z
      .object({
        conditions: z.array(z.object({ type: z.string(), status: z.string() })).default([]),
        volumesInUse: z.array(z.string()).default([]),
        volumesAttached: z.array(z.object({ name: z.string() })).default([]),
      })
      .prefault({}),
  }),
)
export type ServiceNode = z.infer<typeof ServiceNodeSchema>
type Taint = ServiceNode['spec']['taints'][number]

const isDroversTaint = ({ metadata }: ServiceNode, { key, timeAdded }: Taint): boolean =>
  key === OUT_OF_SERVICE_TAINT.key &&
  Date.parse(timeAdded ?? '') === Number(metadata.labels[DECLARED_OFF_LABEL]) * 1000

export const isDeclaredOff = (node: ServiceNode): boolean =>
  node.spec.taints.some((taint) => isDroversTaint(node, taint))

export const hasForeignTaint = (node: ServiceNode): boolean =>
  node.spec.taints.some((taint) => taint.key === OUT_OF_SERVICE_TAINT.key && !isDroversTaint(node, taint))

const ListSchema = z.lazy(() => z.object({ items: z.array(ServiceNodeSchema) }))

/** Returns the names of the listed Nodes that are declared off, or null if the list is invalid. */
export const parseDeclaredOffNodes = (text: string): ReadonlySet<string> | null => {
  const list = parseJsonAs(ListSchema, text)
  return list && new Set(list.items.filter(isDeclaredOff).map(({ metadata }) => metadata.name))
}

/** Taints can only be replaced as a list, so the patch fails if the Node has changed since it was read. */
const patchOf = ({ metadata }: ServiceNode, label: string | null, taints: readonly Taint[]): object => ({
  metadata: { resourceVersion: metadata.resourceVersion, labels: { [DECLARED_OFF_LABEL]: label } },
  spec: { taints },
})

export const buildDeclareOffPatch = (node: ServiceNode, now: number): object => {
  const seconds = Math.floor(now / 1000)
  const timeAdded = new Date(seconds * 1000).toISOString().replace('.000', '')
  return patchOf(node, String(seconds), [...node.spec.taints, { ...OUT_OF_SERVICE_TAINT, timeAdded }])
}

export const buildReinstatePatch = (node: ServiceNode): object =>
  patchOf(
    node,
    null,
    node.spec.taints.filter((taint) => !isDroversTaint(node, taint)),
  )

const readinessOf = ({ status }: ServiceNode): string | undefined =>
  status.conditions.find(({ type }) => type === 'Ready')?.status

/**
 * Returns why a Node's kubelet may be running, or null. Only a Ready condition of `Unknown` means that the
 * kubelet has stopped reporting.
 */
export const findSignOfLife = (node: ServiceNode, isLeaseRenewed: boolean): string | null => {
  if (isLeaseRenewed) return 'its kubelet is renewing its Lease'
  if (readinessOf(node) === 'Unknown') return null
  return readinessOf(node) === 'True' ? 'its Node is Ready' : 'its kubelet still reports to Kubernetes'
}

/**
 * Returns why the taint must stay, or null. The Lease is checked too, because a Node restored from a snapshot
 * may be Ready without a running kubelet.
 */
export const findReasonToStayOff = (node: ServiceNode, isLeaseRenewed: boolean): string | null => {
  if (readinessOf(node) !== 'True') return "its Node isn't Ready"
  if (!isLeaseRenewed) return "its kubelet isn't renewing its Lease"
  const { volumesInUse, volumesAttached } = node.status
  const stale = volumesInUse.find((volume) => !volumesAttached.some(({ name }) => name === volume))
  return stale === undefined ? null : `its kubelet hasn't unmounted ${stale} yet`
}
