import * as z from 'zod'
import { defineFact } from './define-fact.ts'

/**
 * Whether the Drover agent can change Node labels without restarting k3s. Agents always report true, for the
 * sake of 0.1.0 coordinators. Later coordinators check `Capability.nodeLabels`.
 */
export const canRelabelNodeFact = defineFact({ schema: z.lazy(() => z.boolean()), bare: false })
