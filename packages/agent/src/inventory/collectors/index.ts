import type { InventorySectionName } from '@drover/protocol'
import type { InventoryCollector } from '../collector.ts'
import { collectHardware } from './hardware.ts'
import { collectNetwork } from './network.ts'
import { collectHostState } from './state.ts'

/** One collector for each section of the inventory. */
export const INVENTORY_COLLECTORS = {
  hardware: collectHardware,
  network: collectNetwork,
  state: collectHostState,
} as const satisfies { readonly [S in InventorySectionName]: InventoryCollector<S> }
