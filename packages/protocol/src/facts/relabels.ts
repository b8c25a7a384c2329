import * as z from 'zod'
import { defineFact } from './define-fact.ts'

/**
 * Whether the Drover agent can change Node labels without restarting k3s. It is always reported as true,
 * because 0.1.0 coordinators read it. Later coordinators check `Capability.nodeLabels` instead.
 */
export const canRelabelNodeFact = defineFact({ schema: z.lazy(() => z.boolean()), bare: false })
