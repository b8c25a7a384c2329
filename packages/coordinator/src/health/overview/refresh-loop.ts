import { setTimeout as wait } from 'node:timers/promises'
import type { Context } from '../../fleet/context.ts'
import type { EntryCache, RefreshScope } from './entry-cache.ts'

/** Returns the overview's sequence number. */
type Refresh = (scope: RefreshScope) => Promise<{ readonly seq: number }>

/** The pause after a full refresh (`full`), and after a refresh that found a change (`change`). */
const COOLDOWN_MS = { full: 25, change: 250 } as const
/**
 * The interval between periodic full refreshes is chosen so that they take 1% (`share`) of the time, within
 * the bounds `min` and `max` (ms).
 */
const FULL_REFRESH = { share: 0.01, min: 1_000, max: 5_000 } as const

/** A pause also lasts this many times as long as the refresh took, so that a flood of events costs little. */
const COOLDOWN_FACTOR = 10

const pauseAfter = (tookMs: number): number =>
  Math.min(FULL_REFRESH.max, Math.max(FULL_REFRESH.min, tookMs / FULL_REFRESH.share))

/**
 * Refreshes a host's overview entry when its record changes, a cluster's after one of its events, and
 * everything after other events or periodically. Returns a function that stops the loop.
 */
export const startRefreshLoop = (
  { state: fleet, listen, log }: Pick<Context, 'state' | 'listen' | 'log'>,
  refresh: Refresh,
  markChanged: EntryCache['markChanged'],
): (() => void) => {
  const due = { isFull: true, hasChanges: false }
  const state = { isOn: true, isBusy: false, seq: 0, timer: undefined as NodeJS.Timeout | undefined }
  const refreshOnce = async (): Promise<number> => {
    const { isFull } = due
    const began = performance.now()
    const before = state.seq
    Object.assign(due, { isFull: false, hasChanges: false })
    try {
      state.seq = (await refresh(isFull ? 'all' : 'changed')).seq
    } catch (error) {
      log.error({ error }, "the overview can't be built")
    }
    if (isFull) {
      clearTimeout(state.timer)
      state.timer = setTimeout(requestFullRefresh, pauseAfter(performance.now() - began)).unref()
    }
    const minMs = Math.min(FULL_REFRESH.max, Math.floor(performance.now() - began) * COOLDOWN_FACTOR)
    if (state.seq !== before) return Math.max(minMs, COOLDOWN_MS.change)
    return Math.max(minMs, isFull ? COOLDOWN_MS.full : 0)
  }
  const work = async (): Promise<void> => {
    if (state.isBusy) return
    state.isBusy = true
    while (state.isOn && (due.isFull || due.hasChanges)) {
      const cooldownMs = await refreshOnce()
      if (cooldownMs > 0) await wait(cooldownMs, null, { ref: false })
    }
    state.isBusy = false
  }
  // Defer the refresh, so that the database commit that triggered it can first publish its events and return
  // to its callers.
  const wake = (): void => void setImmediate(() => void work())
  const requestFullRefresh = (): void => {
    due.isFull = true
    wake()
  }
  const onChange = (): void => {
    if (!due.hasChanges) wake()
    due.hasChanges = true
  }
  const stopListening = listen(({ cluster, host }) => {
    if (cluster === null && host === null) return requestFullRefresh()
    if (cluster !== null) markChanged(cluster)
    onChange()
  })
  fleet.hostWatchers.add(onChange)
  wake()
  return () => {
    state.isOn = false
    clearTimeout(state.timer)
    stopListening()
    fleet.hostWatchers.delete(onChange)
  }
}
