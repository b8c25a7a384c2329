import type { Batcher } from './batcher.ts'

/** Queues a session's incoming frames for verification and processing, always in order of arrival. */
export type FrameQueue = {
  add: (frame: Buffer) => void
  /** Immediately processes the frames that are waiting for the next batch. */
  flush: () => void
}

/** `onFrame` receives each frame with its arrival time in ms on the `monotonic` clock. */
type FrameQueueOptions = {
  batcher: Batcher
  monotonic: () => number
  isIdle: () => boolean
  onFrame: (frame: Buffer, at: number) => void
}

/** Once this many frames are queued, they are processed immediately, because the host evidently isn't idle. */
const MAX_QUEUED_FRAMES = 8

/**
 * Creates a queue for a host's WebSocket frames. Frames of an active host are processed immediately. Those of
 * an idle host wait for a batch shared by all hosts, because verifying and acknowledging a frame on its own
 * costs more than twice as much as in a batch.
 */
export const createFrameQueue = (options: FrameQueueOptions): FrameQueue => {
  let waiting: { frame: Buffer; at: number }[] = []
  const flush = (): void => {
    const batch = waiting
    waiting = []
    for (const { frame, at } of batch) options.onFrame(frame, at)
  }
  return {
    add: (frame) => {
      waiting.push({ frame, at: options.monotonic() })
      if (!options.isIdle() || waiting.length >= MAX_QUEUED_FRAMES) flush()
      else if (waiting.length === 1) options.batcher.add(flush)
    },
    flush,
  }
}
