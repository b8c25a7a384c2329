import { DroverError } from '@drover/protocol'
import type { HostWriter } from '../host/host.ts'
import { type OrderKeys, verifyOrder } from './accept-order.ts'
import { withRaisedFences, readFences, writeFences } from './fences.ts'
import type { JournalStore } from './journal-store.ts'

/** The journaled orders, the keys that signed them, the epoch of the last session, and a logger. */
export type FenceRepairSources = {
  readonly book: Pick<JournalStore, 'all'>
  readonly coordinator: OrderKeys
  readonly epoch: number
  readonly log: (line: string) => void
}

/**
 * Rebuilds a corrupt fences file from the host's journaled orders and the epoch of its last session, so that
 * older orders are still refused.
 */
export const repairFences = async (host: HostWriter, sources: FenceRepairSources): Promise<void> => {
  try {
    await readFences(host)
    return
  } catch (error) {
    if (!(error instanceof DroverError)) throw error
    sources.log(`${error.message}; rebuilding it from this host's journals`)
  }
  const orders = sources.book.all().flatMap(({ records: [first] }) => {
    const order = first?.type === 'RECEIVED' ? verifyOrder(first, sources.coordinator) : null
    return order === null ? [] : [order]
  })
  await writeFences(host, orders.reduce(withRaisedFences, { epoch: sources.epoch, fences: {} }))
}
