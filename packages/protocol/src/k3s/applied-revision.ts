import * as z from 'zod'

/**
 * The revision of a cluster's spec that an order is for. `number` also rises with a repair or a move, so
 * `digest` says whether the spec itself has changed.
 */
export const AppliedRevisionSchema = z.strictObject({
  number: z.int().min(1),
  digest: z.string().regex(/^[0-9a-f]{16}$/),
})
export type AppliedRevision = z.infer<typeof AppliedRevisionSchema>
