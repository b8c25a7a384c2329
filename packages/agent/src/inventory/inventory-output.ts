import * as z from 'zod'
import { InventorySchema } from '@drover/protocol'

/**
 * The single JSON line that the inventory child process prints: the collected sections, and the errors of
 * those that failed.
 */
export const InventoryOutputSchema = z.strictObject({
  sections: InventorySchema,
  failed: z.record(z.string().max(32), z.string().max(400)),
})
export type InventoryOutput = z.infer<typeof InventoryOutputSchema>
