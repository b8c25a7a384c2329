import * as z from 'zod'
import { defineFact } from './define-fact.ts'

/**
 * The host's IPv4 default route: `ours` if the only one is the route that Drover created. A blackhole route
 * counts as `real`.
 */
export const defaultRouteFact = defineFact({ schema: z.enum(['real', 'ours', 'none']), bare: 'real' })
