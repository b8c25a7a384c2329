import * as z from 'zod'
import { defineFact } from './define-fact.ts'

const VipFactSchema = z.lazy(() =>
  z.strictObject({
    text: z.string().max(2048).nullable().describe('its part in keeping the address, as canonical JSON'),
    holds: z.boolean().describe('one of its interfaces has the address now'),
    lacks: z
      .string()
      .max(64)
      .nullable()
      .describe('packages that keeping an address takes, and that are not installed; null: none'),
  }),
)

/** The host's configuration and status for the Kubernetes API's virtual IP. */
export const vipFact = defineFact({
  schema: VipFactSchema,
  bare: { text: null, holds: false, lacks: null },
})

/**
 * The host's IPv4 default route: `none`, `ours` if it has only the fallback route that Drover added, or else
 * `real`. A blackhole route counts as `real`.
 */
export const defaultRouteFact = defineFact({ schema: z.enum(['real', 'ours', 'none']), bare: 'real' })

/** Set if the host has Drover's fallback link at every boot, whatever other routes it has. */
export const fallbackLinkFact = defineFact({ schema: z.literal(true).optional(), bare: undefined })
