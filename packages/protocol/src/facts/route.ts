import * as z from 'zod'
import { defineFact } from './define-fact.ts'

/**
 * The host's IPv4 default route: `none`, `ours` if it has only the fallback route that Drover added, or else
 * `real`. A blackhole route counts as `real`.
 */
export const defaultRouteFact = defineFact({ schema: z.enum(['real', 'ours', 'none']), bare: 'real' })
