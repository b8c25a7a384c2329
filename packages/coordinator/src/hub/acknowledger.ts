import { WIRE_LIMITS } from '@drover/protocol/wire'

/**
 * Collects the IDs of durably stored messages and acknowledges them in batches at the end of the event loop
 * iteration.
 */
export type AckBatcher = { add: (id: string) => void }

/** Creates a batcher of message acknowledgements. `flush` receives 1 to 256 IDs per call. */
export const createAckBatcher = (flush: (ids: string[]) => void): AckBatcher => {
  let pending: string[] = []
  const flushAll = (): void => {
    while (pending.length > 0) {
      const batch = pending.slice(0, WIRE_LIMITS.idsPerAck)
      pending = pending.slice(batch.length)
      flush(batch)
    }
  }
  return {
    add: (id) => {
      if (pending.length === 0) setImmediate(flushAll)
      pending.push(id)
    },
  }
}
