import * as z from 'zod'
import { defineFact } from './define-fact.ts'

/** Always true, and only sent for coordinators of 0.1.0. Later ones go by `Capability.nodeLabels`. */
export const relabelsFact = defineFact({ schema: z.lazy(() => z.boolean()), bare: false })
