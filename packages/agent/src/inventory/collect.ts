import {
  errorMessageOf,
  INVENTORY_SECTIONS,
  InventorySchema,
  type InventorySectionName,
} from '@drover/protocol'
import * as z from 'zod'
import type { CollectorContext, InventoryCollector } from './collector.ts'
import { collectHardware } from './collectors/hardware.ts'
import { collectNetwork } from './collectors/network.ts'
import { collectHostState } from './collectors/state.ts'

/**
 * The single JSON line that the inventory child process prints: the collected sections, and the errors of
 * those that failed.
 */
const InventoryOutputSchema = z.strictObject({
  sections: InventorySchema,
  failed: z.record(z.string().max(32), z.string().max(400)),
})
export type InventoryOutput = z.infer<typeof InventoryOutputSchema>

/** One collector for each section of the inventory. */
const INVENTORY_COLLECTORS = {
  hardware: collectHardware,
  network: collectNetwork,
  state: collectHostState,
} as const satisfies { readonly [S in InventorySectionName]: InventoryCollector<S> }

export const isSectionName = (name: string): name is InventorySectionName =>
  Object.hasOwn(INVENTORY_SECTIONS, name)

/**
 * Collects the named inventory sections in sequence, or all if none is named. A section that fails is listed
 * with its error.
 */
export const collectInventory = async (
  names: readonly InventorySectionName[],
  tools: CollectorContext,
): Promise<InventoryOutput> => {
  const wanted = names.length > 0 ? names : (Object.keys(INVENTORY_COLLECTORS) as InventorySectionName[])
  const sections: Record<string, unknown> = {}
  const failed: Record<string, string> = {}
  for (const name of wanted) {
    try {
      sections[name] = INVENTORY_SECTIONS[name].parse(await INVENTORY_COLLECTORS[name](tools))
    } catch (error) {
      failed[name] = errorMessageOf(error).slice(0, 400)
    }
  }
  return InventoryOutputSchema.parse({ sections, failed })
}
