import type { Live, Session } from '@drover/protocol'

/** A moment by both clocks of this device: one may be set, the other may stand still while it sleeps. */
export type Stamp = { readonly wall: number; readonly steady: number }

/** All that screens are drawn from. */
export type State = {
  readonly url: string
  /** Absent: not known yet. Null: signed out. */
  readonly session?: Session | null
  /** Why a link didn't sign in. */
  readonly linkFault?: string
  readonly live: Live | null
  /** When the last word of the coordinator came. */
  readonly heard: Stamp
  /** Where the stream is lost: when it is tried again, by this device's clock. */
  readonly retryAt: number | null
}

/** For so many ms there may be no word before the picture counts as old. */
export const STALE_MS = 40_000

/** Now. */
export const stamp = (): Stamp => ({ wall: Date.now(), steady: performance.now() })

/** How many ms ago that was. */
export const ageOf = ({ wall, steady }: Stamp): number =>
  Math.max(Date.now() - wall, performance.now() - steady)

/** The state of a tab, and who wants to know of its changes. */
export type Store = {
  readonly get: () => State
  readonly set: (change: Partial<State>) => void
  readonly watch: (watcher: () => void) => () => void
}

/** One that knows nothing but its address. */
export const createStore = (url: string): Store => {
  let state: State = { url, live: null, heard: stamp(), retryAt: null }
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
