import { DroverError } from '@drover/protocol'
import type { HostWriter } from '../host/host.ts'
import { type CoordinatorSigningKeys, verifyOrder } from './accept-order.ts'
import { withRaisedFences, readFences, writeFences } from './fences.ts'
import type { JournalStore } from './journal-store.ts'

/**
 * What is needed to rebuild fences.json: the step journals, the keys that signed their orders, the
 * coordinator's start counter (epoch) at the last connection, and a logger.
 */
export type FenceRepairSources = {
  readonly store: Pick<JournalStore, 'all'>
  readonly coordinator: CoordinatorSigningKeys
  readonly epoch: number
  readonly log: (line: string) => void
}

/**
 * Rebuilds fences.json, the counters that let this host refuse outdated orders, if it is corrupt. Uses the
 * orders in the step journals and the coordinator's start counter (epoch) at the last connection.
 */
export const repairFencesFile = async (host: HostWriter, sources: FenceRepairSources): Promise<void> => {
  try {
    await readFences(host)
    return
  } catch (error) {
    if (!(error instanceof DroverError)) throw error
    sources.log(`${error.message}; rebuilding it from this host's journals`)
  }
  const orders = sources.store.all().flatMap(({ records: [first] }) => {
    const order = first?.type === 'RECEIVED' ? verifyOrder(first, sources.coordinator) : null
    return order === null ? [] : [order]
  })
  await writeFences(host, orders.reduce(withRaisedFences, { epoch: sources.epoch, fences: {} }))
}
