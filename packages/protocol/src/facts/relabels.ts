import * as z from 'zod'
import { defineFact } from './define-fact.ts'

/** Always true, and sent only for 0.1.0 coordinators. Later versions use `Capability.nodeLabels`. */
export const relabelsFact = defineFact({ schema: z.lazy(() => z.boolean()), bare: false })
