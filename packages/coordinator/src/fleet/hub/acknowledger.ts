import { WIRE_LIMITS } from '@drover/protocol/wire'

/**
 * Collects the IDs of durably stored messages and acknowledges them in batches at the end of the event loop
 * iteration.
 */
export type AckBatcher = {
  add: (id: string) => void
  /** Adds an ID that waits for the next batch, or until it fills one. */
  addLazily: (id: string) => void
}

/** Creates a batcher of message acknowledgements. `flush` receives 1 to 256 IDs per call. */
export const createAckBatcher = (flush: (ids: string[]) => void): AckBatcher => {
  let pending: string[] = []
  let isScheduled = false
  const flushAll = (): void => {
    isScheduled = false
    while (pending.length > 0) {
      const batch = pending.slice(0, WIRE_LIMITS.idsPerAck)
      pending = pending.slice(batch.length)
      flush(batch)
    }
  }
  const add = (id: string): void => {
    if (!isScheduled) setImmediate(flushAll)
    isScheduled = true
    pending.push(id)
  }
  return {
    add,
    addLazily: (id) => (pending.length + 1 < WIRE_LIMITS.idsPerAck ? void pending.push(id) : add(id)),
  }
}
