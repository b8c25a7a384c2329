import { setTimeout as wait } from 'node:timers/promises'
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

/**
 * Returns the result of `run`, or null if it throws or takes longer than `ms`. The call isn't cancelled,
 * because the process exits soon anyway.
 */
export const withTimeoutOrNull = async <T>(run: () => Promise<T>, ms = 30_000): Promise<T | null> => {
  const stop = new AbortController()
  const timeout = wait(ms, null, { signal: stop.signal, ref: false }).catch(() => null)
  try {
    return await Promise.race([run(), timeout])
  } catch {
    return null
  } finally {
    stop.abort()
  }
}
