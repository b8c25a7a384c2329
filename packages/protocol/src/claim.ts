import * as z from 'zod'
import { ClusterNameSchema, HostIdSchema } from './ids.ts'

/**
 * A host's record of the cluster that it belongs to, the cluster's incarnation, and the only host allowed to
 * initialise it. The claim is fsynced before k3s starts, and a host refuses to initialise a cluster unless
 * its claim names it as the first server.
 */
export const ClaimSchema = z.strictObject({
  cluster: ClusterNameSchema,
  incarnation: z.int().min(1),
  seed: HostIdSchema,
})
export type Claim = z.infer<typeof ClaimSchema>
