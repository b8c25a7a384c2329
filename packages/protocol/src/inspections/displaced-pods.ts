import * as z from 'zod'

/** The pods that a kubelet would reject if its Node had `lessMb` less allocatable memory. */
export const DISPLACED_PODS = {
  params: z.strictObject({
    nodes: z.array(z.strictObject({ name: z.string().max(253), lessMb: z.int().min(1) })),
  }),
  report: z.strictObject({
    items: z.array(z.strictObject({ pod: z.string().max(400), node: z.string().max(253) })),
  }),
} as const
