import { ClusterClaimSchema } from '../claim.ts'
import { defineFact } from './define-fact.ts'

/** The host's record of the cluster that it belongs to. */
export const clusterClaimFact = defineFact({ schema: ClusterClaimSchema.nullable(), bare: null })
