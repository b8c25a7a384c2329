import type { Overview, Session } from '@drover/protocol'

/**
 * A point in time on both device clocks. The wall clock can be adjusted, and the monotonic clock can pause
 * during sleep.
 */
type ClockReading = { readonly wall: number; readonly steady: number }

/** The state from which all screens are rendered. */
export type AppState = {
  readonly url: string
  /** Undefined until known, and null when signed out. */
  readonly session?: Session | null
  /** Why signing in or out has failed. */
  readonly sessionError?: string
  readonly live: Overview | null
  /** When the last update from the coordinator arrived. */
  readonly lastUpdate: ClockReading
  /** The time of the next reconnect attempt on this device's clock, or null while the stream is connected. */
  readonly retryAt: number | null
}

/** The overview counts as stale after this long without an update. */
export const STALE_AFTER_MS = 40_000

export const readClocks = (): ClockReading => ({ wall: Date.now(), steady: performance.now() })

export const elapsedMs = ({ wall, steady }: ClockReading): number =>
  Math.max(Date.now() - wall, performance.now() - steady)

/** A tab's observable state. */
export type Store = {
  readonly get: () => AppState
  readonly set: (change: Partial<AppState>) => void
  readonly watch: (watcher: () => void) => () => void
}

/** Creates a store that initially holds only the URL. */
export const createStore = (url: string): Store => {
  let state: AppState = { url, live: null, lastUpdate: readClocks(), retryAt: null }
  const watchers = new Set<() => void>()
  return {
    get: () => state,
    set: (change) => {
      state = { ...state, ...change }
      for (const watcher of watchers) watcher()
    },
    watch: (watcher) => {
      watchers.add(watcher)
      return () => void watchers.delete(watcher)
    },
  }
}
