// Decides when the inventory is collected between its regular turns.
import { debounce } from './debounce.ts'
import type { InventoryReporter } from './inventory-reporter.ts'
import { createInventoryWatch, readCertificateTimes, readNetwork } from './inventory-watch.ts'

/**
 * These events come in bursts, and each collection starts a process. After a step, the end of its run usually
 * comes first.
 */
const COLLECT_AFTER_MS = { step: 60_000, certificate: 10_000, network: 2_000 } as const

type InventoryTriggers = {
  /** Checks for a changed network or certificate. */
  readonly poll: () => void
  readonly onStepEnd: () => void
  /** Collects now what a step or a certificate has changed. */
  readonly flush: () => void
}

type Options = {
  readonly inventory: Pick<InventoryReporter, 'collect'>
  readonly monotonic: () => number
  readonly isStepOpen: () => boolean
}

export const createInventoryTriggers = ({ inventory, monotonic, isStepOpen }: Options): InventoryTriggers => {
  // The end of an open step asks for this again.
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
