/** Estimates the coordinator's time without using the host's wall clock. */
export type ServerClock = {
  /** Records the coordinator's time (Unix ms) at the given monotonic clock reading. */
  set: (serverTime: number, monotonicMs: number) => void
  /**
   * Returns the coordinator's time at a monotonic clock reading, in integer ms, or null before the first
   * `set`.
   */
  at: (monotonicMs: number) => number | null
}

export const createServerClock = (): ServerClock => {
  let lastSync: { serverTime: number; monotonicMs: number } | null = null
  return {
    set: (serverTime, monotonicMs) => {
      lastSync = { serverTime, monotonicMs }
    },
    at: (monotonicMs) =>
      lastSync === null
        ? null
        : Math.floor(lastSync.serverTime + Math.max(0, monotonicMs - lastSync.monotonicMs)),
  }
}
