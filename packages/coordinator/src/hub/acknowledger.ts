import { WIRE_LIMITS } from '@drover/protocol/wire'

/**
 * Collects the IDs of durably stored messages and acknowledges them in batches at the end of the event loop
 * iteration.
 */
export type Acknowledger = { add: (id: string) => void }

/** Creates an acknowledger. `flush` receives 1 to 256 IDs per call. */
export const createAcknowledger = (flush: (ids: string[]) => void): Acknowledger => {
  let held: string[] = []
  const flushAll = (): void => {
    while (held.length > 0) {
      const now = held.slice(0, WIRE_LIMITS.idsPerAck)
      held = held.slice(now.length)
      flush(now)
    }
  }
  return {
    add: (id) => {
      if (held.length === 0) setImmediate(flushAll)
      held.push(id)
    },
  }
}
