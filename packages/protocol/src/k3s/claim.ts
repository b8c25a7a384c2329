import * as z from 'zod'
import { ClusterNameSchema, HostIdSchema } from '../base/ids.ts'

/**
 * A host's cluster membership record (claim): the cluster's name, its restore generation (`incarnation`), and
 * the first server (`seed`). It is fsynced before k3s starts, and a host refuses to initialise a cluster
 * unless this record names it as the first server.
 */
export const ClusterClaimSchema = z.strictObject({
  cluster: ClusterNameSchema,
  incarnation: z.int().min(1),
  seed: HostIdSchema,
})
export type ClusterClaim = z.infer<typeof ClusterClaimSchema>
