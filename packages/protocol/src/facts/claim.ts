import { ClaimSchema } from '../claim.ts'
import { defineFact } from './define-fact.ts'

/** The host's record of the cluster that it belongs to. */
export const claimFact = defineFact({ schema: ClaimSchema.nullable(), bare: null })
