import * as z from 'zod'
import { HardwareSectionSchema } from './hardware.ts'
import { HostStateSectionSchema } from './host-state.ts'
import { NetworkSectionSchema } from './network.ts'

/** The inventory sections by name. The collectors, wire format and REST API are all derived from this list. */
export const INVENTORY_SECTIONS = {
  hardware: HardwareSectionSchema,
  network: NetworkSectionSchema,
  state: HostStateSectionSchema,
} as const
export type InventorySectionName = keyof typeof INVENTORY_SECTIONS
/** A host inventory, in which every section is optional. */
export const InventorySchema = z.strictObject({
  hardware: HardwareSectionSchema.optional(),
  network: NetworkSectionSchema.optional(),
  state: HostStateSectionSchema.optional(),
})
export type Inventory = z.infer<typeof InventorySchema>
