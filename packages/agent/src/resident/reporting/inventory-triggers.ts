// Decides when the inventory is collected outside its regular interval.
import { debounce } from './debounce.ts'
import type { InventoryReporter } from './inventory-reporter.ts'
import { createInventoryWatch, readCertificateTimes, readNetwork } from './inventory-watch.ts'

/**
 * Debounce delays, because these events come in bursts and each collection starts a process. After a step,
 * the end of the run usually triggers the collection before the delay is over.
 */
const COLLECT_AFTER_MS = { step: 60_000, certificate: 10_000, network: 2_000 } as const

type InventoryTriggers = {
  /** Checks for a changed network or certificate. */
  readonly poll: () => void
  readonly onStepEnd: () => void
  /** Starts the collection that is pending after a step or a certificate change, without further delay. */
  readonly flush: () => void
}

type Options = {
  readonly inventory: Pick<InventoryReporter, 'collect'>
  readonly monotonic: () => number
  readonly isStepOpen: () => boolean
}

export const createInventoryTriggers = ({ inventory, monotonic, isStepOpen }: Options): InventoryTriggers => {
  // Skip the collection while a step is open, because the end of that step schedules another collection.
  const state = debounce(() => isStepOpen() || inventory.collect(['state']), monotonic)
  const network = debounce(() => inventory.collect(['network']), monotonic)
  const watches = [
    createInventoryWatch(() => network.after(COLLECT_AFTER_MS.network), readNetwork),
    createInventoryWatch(() => state.after(COLLECT_AFTER_MS.certificate), readCertificateTimes),
  ]
  return {
    poll: () => {
      for (const watch of watches) watch.poll()
    },
    onStepEnd: () => state.after(COLLECT_AFTER_MS.step),
    flush: state.flush,
  }
}
