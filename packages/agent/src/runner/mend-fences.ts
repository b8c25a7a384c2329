import { DroverError } from '@drover/protocol'
import type { HostWriter } from '../host/host.ts'
import { type OrderKeys, readOrder } from './accept-order.ts'
import { raised, readFences, writeFences } from './fences.ts'
import type { OrderBook } from './order-book.ts'

/** The journaled orders, the keys that signed them, the epoch of the last session, and a logger. */
export type FenceSources = {
  readonly book: Pick<OrderBook, 'all'>
  readonly coordinator: OrderKeys
  readonly epoch: number
  readonly log: (line: string) => void
}

/**
 * Rebuilds a corrupt fences file from the host's journaled orders and the epoch of its last session, so that
 * older orders are still refused.
 */
export const mendFences = async (host: HostWriter, sources: FenceSources): Promise<void> => {
  try {
    await readFences(host)
    return
  } catch (error) {
    if (!(error instanceof DroverError)) throw error
    sources.log(`${error.message}; it is written anew from this host's journals`)
  }
  const orders = sources.book.all().flatMap(({ records: [first] }) => {
    const order = first?.type === 'RECEIVED' ? readOrder(first, sources.coordinator) : null
    return order === null ? [] : [order]
  })
  await writeFences(host, orders.reduce(raised, { epoch: sources.epoch, fences: {} }))
}
