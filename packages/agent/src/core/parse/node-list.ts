import * as z from 'zod'
import type { NodeSeen } from '@drover/protocol'
import { parseJson } from './json-as.ts'
import { shortText } from './short-text.ts'
import { readRows, type Row } from './table.ts'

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

const LONGEST_NAME = 253

/**
 * Parses an /api/v1/nodes response, as a Table or a list, into Nodes sorted by name. Returns null for any
 * other format. Names over the Kubernetes limit of 253 characters are dropped.
 */
export const parseNodeList = (text: string): readonly NodeSeen[] | null => {
  const value = parseJson(text)
  const rows = readRows(value)
  if (rows !== null) return inOrder(rows.map(nodeIn))
  const list = ListSchema.safeParse(value)
  return list.success ? inOrder(list.data.items.map(nodeOf)) : null
}

/** Kubelets set these values themselves, and a lone surrogate would get the entire report rejected. */
const short = (text: string): string => shortText(text, 64)

const inOrder = (nodes: readonly NodeSeen[]): NodeSeen[] =>
  nodes
    .filter(({ name }) => name.length > 0 && name.length <= LONGEST_NAME && !/\p{Surrogate}/u.test(name))
    .toSorted((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0))

const nodeIn = (row: Row): NodeSeen => {
  const status = row('Status').split(',')
  return {
    name: row('Name'),
    ready: status.includes('Ready'),
    cordoned: status.includes('SchedulingDisabled'),
    version: short(row('Version')),
    ip: short(row('Internal-IP')),
  }
}

const nodeOf = ({ metadata, spec, status }: z.infer<typeof NodeSchema>): NodeSeen => ({
  name: metadata.name,
  ready: status.conditions.some((one) => one.type === 'Ready' && one.status === 'True'),
  cordoned: spec.unschedulable,
  version: short(status.nodeInfo.kubeletVersion),
  ip: short(status.addresses.find((one) => one.type === 'InternalIP')?.address ?? ''),
})
