import type { Inventory, InventorySectionName } from '@drover/protocol'
import type { HostReader } from '../host/host.ts'

/**
 * The dependencies of an inventory collector. Collectors run in a short-lived child process, so they may be
 * slow and use memory, but must finish.
 */
export type CollectorContext = {
  readonly host: Pick<HostReader, 'files' | 'kube' | 'tools' | 'units'>
  /** k3s's data folder, which may not exist. */
  readonly data: string
  /** Drover's state folder on the host. */
  readonly state: string
  /** Returns Unix time in ms. */
  readonly now: () => number
  /**
   * True if the operator requested the inventory. Measurements that are normally cached for a day are then
   * repeated.
   */
  readonly fresh: boolean
}

/** Collects one inventory section. It throws on failure, which doesn't affect the other sections. */
export type InventoryCollector<S extends InventorySectionName> = (
  tools: CollectorContext,
) => Promise<NonNullable<Inventory[S]>>
