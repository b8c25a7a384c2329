import * as z from 'zod'
import { NodeNameSchema } from '../base/ids.ts'
import { KeptLabelsSchema } from '../k3s/labels-and-taints.ts'

/** The labels and taints that others than k3s and Drover have set on a Node. Null if there is no such Node. */
export const NODE_LABELS = {
  params: z.strictObject({ node: NodeNameSchema }),
  report: KeptLabelsSchema.nullable(),
} as const
