import { INVENTORY_SECTIONS, type InventorySectionName } from '@drover/protocol'
import { INVENTORY_COLLECTORS } from './collectors/index.ts'
import type { CollectorContext } from './collector.ts'
import { type InventoryOutput, InventoryOutputSchema } from './inventory-output.ts'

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
      failed[name] = String(error instanceof Error ? error.message : error).slice(0, 400)
    }
  }
  return InventoryOutputSchema.parse({ sections, failed })
}
