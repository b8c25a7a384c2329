import * as z from 'zod'
import { listedWorkloadSchema } from '../facts/applications.ts'

/** Such as `Deployment shop/web`. */
const NameSchema = z.string().max(400)

const NodeWorkloadsSchema = z.strictObject({
  /**
   * `ready` counts a workload's ready pods on all Nodes. For a DaemonSet, it counts only the pod on this
   * Node.
   */
  workloads: z.array(z.strictObject({ name: NameSchema, ready: z.int().min(0), isDaemonSet: z.boolean() })),
  /** The Longhorn volumes that have a replica on the Node, or are attached to it, unless they are faulted. */
  volumes: z.array(z.strictObject({ name: NameSchema, isHealthy: z.boolean() })),
  /** The start of one container ID for each pod on the Node. */
  containers: z.array(z.string().max(16)),
})

const NodeReportSchema = NodeWorkloadsSchema.extend({
  /** The volumes whose rebuild needs the Node. A Drover agent before 0.36.0 doesn't report them. */
  rebuilding: z.array(NameSchema).optional(),
})
export type NodeWorkloads = z.infer<typeof NodeReportSchema>

/** What depends on a Node, and how healthy it is. */
export const NODE_WORKLOADS = {
  params: z.strictObject({ node: z.string().max(253) }),
  report: NodeReportSchema,
} as const

/** Only the first few entries explain their `problem`. For the others it is empty. */
const LateListSchema = z.array(z.strictObject({ name: NameSchema, problem: z.string().max(400) }))
const LateWorkloadsSchema = z.strictObject({ workloads: LateListSchema, volumes: LateListSchema })
export type LateWorkloads = z.infer<typeof LateWorkloadsSchema>

/** The workloads and volumes that are less healthy now than in an earlier report on the Node. */
export const LATE_WORKLOADS = {
  params: z.strictObject({
    node: z.string().max(253),
    before: NodeWorkloadsSchema,
    /** If true, the containers in `before` don't count as ready, although the API may still show them so. */
    hasRebooted: z.boolean(),
    /** False if the Node stays out of service. Pods that fit on no other Node then won't come back. */
    returns: z.boolean(),
  }),
  report: LateWorkloadsSchema,
} as const

const RestoredWorkloadsSchema = z.strictObject({
  /** They can come back by themselves. */
  late: LateListSchema,
  /** They wait for a lost host or volume, or may depend on a workload that does. */
  stranded: LateListSchema,
})
export type RestoredWorkloads = z.infer<typeof RestoredWorkloadsSchema>

/**
 * The workloads that have fewer ready pods than in the snapshot that this server has restored. Null if the
 * server doesn't know their state in the snapshot.
 */
export const RESTORED_WORKLOADS = {
  params: z.strictObject({
    /** Ignored, and always empty. A Drover agent of 0.41.0 requires it. */
    unrestarted: z.array(z.string().max(253)).optional(),
    /** The Nodes of the members that haven't joined the restored cluster. */
    absent: z.array(z.string().max(253)),
    /** True if the restore goes without some of the cluster's hosts. */
    lacksHosts: z.boolean(),
    /** The claims whose folders are gone, as after the deletion of their namespace. */
    lostClaims: z.array(z.string().max(400)),
  }),
  report: RestoredWorkloadsSchema.nullable(),
} as const

const InterruptionSchema = z.strictObject({
  /** A workload, a pod without a controller, or a Longhorn volume. */
  name: NameSchema,
  node: z.string().max(253),
  /** The workload's ready pods in total, and on this Node. */
  ready: z.int().min(0),
  readyHere: z.int().min(0),
  /** Why the workload or volume can't move to another Node. */
  obstacle: z.enum(['no-controller', 'local-volume', 'no-node', 'last-replica']).nullable(),
  /** The PodDisruptionBudget that allows none of the workload's pods to be evicted. */
  budget: NameSchema.nullable(),
  /** Set if the workload may take more than five minutes to shut down. */
  graceSeconds: z.int().nullable(),
})
export type Interruption = z.infer<typeof InterruptionSchema>

/** The workloads and volumes that a drain or reboot of the given Nodes would interrupt or be delayed by. */
export const INTERRUPTIONS = {
  params: z.strictObject({
    /** Null means all Nodes. */
    nodes: z.array(z.string().max(253)).nullable(),
    /** True if each Node is back in service before the next Node is taken out. */
    returns: z.boolean(),
  }),
  report: z.strictObject({ items: z.array(InterruptionSchema), omitted: z.int().min(0) }),
} as const

/** All Deployments, StatefulSets, DaemonSets and claims, the incomplete ones first. */
export const ALL_WORKLOADS = {
  params: z.strictObject({}),
  report: z.strictObject({ items: z.array(listedWorkloadSchema()), omitted: z.int().min(0) }),
} as const
