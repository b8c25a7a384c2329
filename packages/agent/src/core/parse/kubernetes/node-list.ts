import * as z from 'zod'
import type { ObservedNode } from '@drover/protocol'
import { parseJson } from '../json.ts'
import { truncateText } from '../truncate-text.ts'
import { parseKubeTableRows, type KubeTableRow } from './table.ts'

const NodeSchema = z.lazy(() =>
  z.object({
    metadata: z.object({ name: z.string() }),
    spec: z.object({ unschedulable: z.boolean().default(false) }).prefault({}),
    status: z
      .object({
        conditions: z.array(z.object({ type: z.string(), status: z.string() })).default([]),
        nodeInfo: z.object({ kubeletVersion: z.string().default('') }).prefault({}),
        addresses: z.array(z.object({ type: z.string(), address: z.string() })).default([]),
      })
      .prefault({}),
  }),
)
const ListSchema = z.object({ items: z.array(NodeSchema) })

const MAX_NAME_LENGTH = 253

/**
 * Parses an /api/v1/nodes response, as a Table or a list, into Nodes sorted by name. Returns null for any
 * other format. Names over the Kubernetes limit of 253 characters are dropped.
 */
export const parseNodeList = (text: string): readonly ObservedNode[] | null => {
  const value = parseJson(text)
  const rows = parseKubeTableRows(value)
  if (rows !== null) return validSorted(rows.map(nodeFromRow))
  const list = ListSchema.safeParse(value)
  return list.success ? validSorted(list.data.items.map(nodeFromObject)) : null
}

/**
 * Truncates and sanitizes a value that a kubelet chose, because a lone UTF-16 surrogate would make the
 * coordinator reject the whole Node report.
 */
const truncate = (text: string): string => truncateText(text, 64)

const validSorted = (nodes: readonly ObservedNode[]): ObservedNode[] =>
  nodes
    .filter(({ name }) => name.length > 0 && name.length <= MAX_NAME_LENGTH && !/\p{Surrogate}/u.test(name))
    .toSorted((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0))

const nodeFromRow = (row: KubeTableRow): ObservedNode => {
  const status = row('Status').split(',')
  return {
    name: row('Name'),
    ready: status.includes('Ready'),
    cordoned: status.includes('SchedulingDisabled'),
    version: truncate(row('Version')),
    ip: truncate(row('Internal-IP')),
  }
}

const nodeFromObject = ({ metadata, spec, status }: z.infer<typeof NodeSchema>): ObservedNode => ({
  name: metadata.name,
  ready: status.conditions.some((one) => one.type === 'Ready' && one.status === 'True'),
  cordoned: spec.unschedulable,
  version: truncate(status.nodeInfo.kubeletVersion),
  ip: truncate(status.addresses.find((one) => one.type === 'InternalIP')?.address ?? ''),
})
