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

/** Only the first few have a `problem`. */
const LateListSchema = z.array(z.strictObject({ name: NameSchema, problem: z.string().max(400) }))
const LateWorkloadsSchema = z.strictObject({ workloads: LateListSchema, volumes: LateListSchema })
export type LateWorkloads = z.infer<typeof LateWorkloadsSchema>

/** What is less healthy than in an earlier report on a Node. */
export const LATE_WORKLOADS = {
  params: z.strictObject({
    node: z.string().max(253),
    before: NodeWorkloadsSchema,
    /** The API may still show the containers from before a reboot as ready. */
    hasRebooted: z.boolean(),
    /** False if the Node stays out of service, so that pods that fit nowhere else won't come back. */
    returns: z.boolean(),
  }),
  report: LateWorkloadsSchema,
} as const

const InterruptionSchema = z.strictObject({
  /** A workload, a pod without a controller, or a Longhorn volume. */
  name: NameSchema,
  node: z.string().max(253),
  /** Its ready pods in all, and on this Node. */
  ready: z.int().min(0),
  readyHere: z.int().min(0),
  /** Why it can't move to another Node. */
  obstacle: z.enum(['no-controller', 'local-volume', 'no-node', 'last-replica']).nullable(),
  /** The PodDisruptionBudget that allows none of its pods to be evicted. */
  budget: NameSchema.nullable(),
  /** Set if it may take more than five minutes to shut down. */
  graceSeconds: z.int().nullable(),
})
export type Interruption = z.infer<typeof InterruptionSchema>

/** What would suffer from a drain or reboot of some Nodes, or would hold it up. */
export const INTERRUPTIONS = {
  params: z.strictObject({
    /** Null for all. */
    nodes: z.array(z.string().max(253)).nullable(),
    /** True if each Node is back in service before the next one goes. */
    returns: z.boolean(),
  }),
  report: z.strictObject({ items: z.array(InterruptionSchema), omitted: z.int().min(0) }),
} as const
