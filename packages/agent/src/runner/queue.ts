import { attemptKey } from './journal-store.ts'
import type { AttemptId } from './journal.ts'

/** Callbacks that the queue runs for each attempt. */
export type AttemptQueueOptions = {
  /**
   * Runs one attempt at a step and resolves when it has a result. Rejects if its state couldn't be
   * determined.
   */
  readonly execute: (id: AttemptId) => Promise<void>
  /**
   * Called and awaited after `execute` rejects, before the same attempt is retried. `failures` counts
   * consecutive rejections.
   */
  readonly backOff: (
    id: AttemptId,
    options: { readonly error: string; readonly failures: number },
  ) => Promise<void>
}

/** Runs this host's step attempts one at a time, in arrival order. */
export type AttemptQueue = {
  /** Queues an attempt unless it is already queued or running. */
  readonly push: (id: AttemptId) => void
  /** True while an attempt is queued or running. */
  readonly has: (id: AttemptId) => boolean
  /** The number of queued or running attempts. */
  readonly size: () => number
  /** Starts no further attempts. The running one continues. */
  readonly stop: () => void
}

type QueueState = {
  readonly waiting: AttemptId[]
  current: string | null
  running: boolean
  stopped: boolean
}

export const createAttemptQueue = (options: AttemptQueueOptions): AttemptQueue => {
  const state: QueueState = { waiting: [], current: null, running: false, stopped: false }
  const has = (id: AttemptId): boolean =>
    state.current === attemptKey(id) || state.waiting.some((one) => attemptKey(one) === attemptKey(id))
  return {
    has,
    push: (id) => {
      if (!has(id)) state.waiting.push(id)
      void drain(options, state)
    },
    size: () =>
      new Set([...state.waiting.map(attemptKey), ...(state.current === null ? [] : [state.current])]).size,
    stop: () => {
      state.stopped = true
    },
  }
}

/** Runs attempts one at a time, retrying one whose state couldn't be determined (systemd didn't respond). */
const drain = async (options: AttemptQueueOptions, state: QueueState): Promise<void> => {
  if (state.running) return
  state.running = true
  let failures = 0
  for (let id = state.waiting.shift(); id !== undefined && !state.stopped; id = state.waiting.shift()) {
    state.current = attemptKey(id)
    const error = await options.execute(id).then(() => null, String)
    failures = error === null ? 0 : failures + 1
    if (error === null) continue
    state.waiting.unshift(id)
    await options.backOff(id, { error, failures })
  }
  state.current = null
  state.running = false
}
