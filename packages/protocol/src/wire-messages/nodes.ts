import * as z from 'zod'
import { LabelsAndTaintsSchema } from '../k3s/labels-and-taints.ts'

/**
 * Limits for one listing of a cluster's Nodes: the number of parts, Nodes per part, and JSON bytes per part.
 * The byte limit leaves room for the rest of a control message.
 */
export const NODE_LIST_LIMITS = { parts: 64, perPart: 1_024, partBytes: 49_152 } as const

/** One Node, as returned by its cluster's Kubernetes API. */
export const ObservedNodeSchema = z.lazy(() =>
  z.strictObject({
    name: z.string().min(1).max(253),
    ready: z.boolean(),
    cordoned: z.boolean(),
    drained: z.literal(true).optional().describe('Drover cordoned it for an upgrade, and will uncordon it'),
    declaredOff: z.literal(true).optional().describe('it has the out-of-service taint, and Drover set it'),
    given: LabelsAndTaintsSchema.optional().describe(
      'labels and taints that Drover gave it and that it still has; absent: not known',
    ),
    version: z.string().max(64),
    ip: z.string().max(64),
    etcdIsVoter: z.boolean().optional().describe('the condition of that name, on servers with etcd'),
  }),
)
export type ObservedNode = z.infer<typeof ObservedNodeSchema>

/**
 * One part (numbered from 0) of a server's Node listing. The listing takes effect once all parts have arrived
 * and a `facts` message refers to it.
 */
export const NodeListReportSchema = z.lazy(() =>
  z
    .strictObject({
      reading: z.int().min(1),
      part: z.int().min(0),
      parts: z.int().min(1).max(NODE_LIST_LIMITS.parts),
      nodes: z.array(ObservedNodeSchema).max(NODE_LIST_LIMITS.perPart),
    })
    .refine(({ part, parts }) => part < parts, { error: 'is not below parts', path: ['part'] }),
)
export type NodeListReport = z.infer<typeof NodeListReportSchema>
