import * as z from 'zod'

/** Such as `Deployment shop/web`. */
const NameSchema = z.string().max(400)

const NodeWorkloadsSchema = z.strictObject({
  /** `ready` counts the pods on all Nodes, and for a DaemonSet only the one on this Node. */
  workloads: z.array(z.strictObject({ name: NameSchema, ready: z.int().min(0), isDaemonSet: z.boolean() })),
  /** The Longhorn volumes that have a replica on the Node, or are attached to it. */
  volumes: z.array(z.strictObject({ name: NameSchema, isHealthy: z.boolean() })),
  /** The start of one container ID for each pod on the Node. */
  containers: z.array(z.string().max(16)),
})
export type NodeWorkloads = z.infer<typeof NodeWorkloadsSchema>

/** What depends on a Node, and how healthy it is. */
export const NODE_WORKLOADS = {
  params: z.strictObject({ node: z.string().max(253) }),
  report: NodeWorkloadsSchema,
} as const
