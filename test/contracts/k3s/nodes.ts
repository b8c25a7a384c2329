import * as z from 'zod'
import type { Host } from '../../lab/host.ts'
import { readApi } from './curl.ts'
import { pollUntil } from './poll.ts'

const NodeSchema = z.object({
  metadata: z.object({
    name: z.string(),
    uid: z.string(),
    labels: z.record(z.string(), z.string()),
    annotations: z.record(z.string(), z.string()),
  }),
  spec: z.object({
    podCIDR: z.string().optional(),
    unschedulable: z.boolean().optional(),
    taints: z
      .array(z.object({ key: z.string(), value: z.string().optional(), effect: z.string() }))
      .default([]),
  }),
  status: z.object({
    addresses: z.array(z.object({ type: z.string(), address: z.string() })),
    conditions: z.array(z.object({ type: z.string(), status: z.string(), lastHeartbeatTime: z.string() })),
    nodeInfo: z.object({ kubeletVersion: z.string() }),
  }),
})

/** The fields of a Kubernetes Node that Drover reads. */
export type Node = z.infer<typeof NodeSchema>

const NodesSchema = z.object({ items: z.array(NodeSchema) })

/** Lists all Nodes through the server's local API. */
export const readNodes = async (server: Host): Promise<Node[]> =>
  NodesSchema.parse(await readApi(server, '/api/v1/nodes')).items

export const findNode = async (server: Host, name: string): Promise<Node | undefined> =>
  (await readNodes(server)).find((node) => node.metadata.name === name)

const isReady = (node: Node): boolean =>
  node.status.conditions.some((one) => one.type === 'Ready' && one.status === 'True')

export const waitForReadyNode = (server: Host, name: string): Promise<Node> =>
  pollUntil(`node ${name} Ready`, async () => {
    const node = await findNode(server, name).catch(() => undefined)
    return node !== undefined && isReady(node) && node
  })
