import * as z from 'zod'
import { defineFact } from './define-fact.ts'

export const MAX_REBOOT_REASONS = 8
export const MAX_REBOOT_REASON_LENGTH = 200

/** Why a host needs a reboot. */
export const RebootPendingSchema = z.lazy(() =>
  z.strictObject({
    reasons: z
      .array(z.string().max(MAX_REBOOT_REASON_LENGTH))
      .max(MAX_REBOOT_REASONS)
      .readonly()
      .describe('such as a newer kernel, or the packages that asked for a reboot'),
  }),
)

/** Absent if no reboot is pending, and from a Drover agent without `Capability.osUpdates`. */
export const rebootPendingFact = defineFact({
  schema: z.lazy(() => RebootPendingSchema.optional()),
  bare: undefined,
})
