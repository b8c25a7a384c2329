import type { Rounds } from './rounds.ts'

/** Queues a session's incoming frames for verification and processing, always in order of arrival. */
export type Listener = {
  add: (frame: Buffer) => void
  /** Immediately processes the frames that are waiting for the next batch. */
  hearAll: () => void
}

/** `onFrame` receives each frame with its arrival time in ms on the `monotonic` clock. */
type ListenerOptions = {
  rounds: Rounds
  monotonic: () => number
  isQuiet: () => boolean
  hear: (frame: Buffer, at: number) => void
}

/**
 * Once this many frames are queued, they are processed immediately, because the host evidently isn't idle.
 */
const WAITING = 8

/**
 * Creates a queue that processes frames immediately, or in the hub's next batch while the host is idle.
 * Waking up to verify and acknowledge a single frame costs more than twice as much as doing so in a batch.
 */
export const createListener = (from: ListenerOptions): Listener => {
  let waiting: { frame: Buffer; at: number }[] = []
  const hearAll = (): void => {
    const now = waiting
    waiting = []
    for (const { frame, at } of now) from.hear(frame, at)
  }
  return {
    add: (frame) => {
      waiting.push({ frame, at: from.monotonic() })
      if (!from.isQuiet() || waiting.length >= WAITING) hearAll()
      else if (waiting.length === 1) from.rounds.add(hearAll)
    },
    hearAll,
  }
}
