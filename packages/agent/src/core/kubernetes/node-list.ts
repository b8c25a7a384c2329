import * as z from 'zod'
import { NODE_LIST_LIMITS, type ObservedNode, tryParseJson } from '@drover/protocol'
import { parseJsonAs } from '../json.ts'
import { truncateText } from '../text.ts'
import { type KubeTableRow, parseKubeTableRows } from './table.ts'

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
  const value = tryParseJson(text)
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

/** Maps Node names to their EtcdIsVoter condition. Nodes without the condition are omitted. */
export const parseVoterConditions = (text: string): ReadonlyMap<string, boolean> =>
  new Map(
    (parseJsonAs(ListSchema, text)?.items ?? []).flatMap(({ metadata, status }) =>
      status.conditions
        .filter(({ type }) => type === 'EtcdIsVoter')
        .map((condition): [string, boolean] => [metadata.name, condition.status === 'True']),
    ),
  )

/**
 * Splits a node list, in order, into chunks that each fit in one message. Returns at least one chunk, or null
 * if the list needs more chunks than the limit allows.
 */
export const chunkNodes = (
  nodes: readonly ObservedNode[],
  limits: typeof NODE_LIST_LIMITS = NODE_LIST_LIMITS,
): readonly (readonly ObservedNode[])[] | null => {
  const chunks: ObservedNode[][] = [[]]
  let bytes = 2
  for (const node of nodes) {
    const size = maxJsonBytes(node)
    const last = chunks.at(-1)
    if (
      last !== undefined &&
      last.length < limits.perPart &&
      (last.length === 0 || bytes + size <= limits.partBytes)
    ) {
      last.push(node)
      bytes += size
    } else {
      chunks.push([node])
      bytes = 2 + size
    }
  }
  return chunks.length <= limits.parts ? chunks : null
}

/**
 * Returns an upper bound on a node's size as UTF-8 JSON, including the trailing comma. Each non-ASCII
 * character counts as three bytes.
 */
const maxJsonBytes = (node: ObservedNode): number => {
  const text = JSON.stringify(node)
  return text.length + 2 * (text.match(NOT_ASCII)?.length ?? 0) + 1
}
const NOT_ASCII = /[^\0-\x7F]/g
