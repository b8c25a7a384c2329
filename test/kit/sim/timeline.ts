/** Cancels a scheduled event. */
export type Cancel = () => void

/**
 * A concurrent task that can be killed, after which its awaits never resolve. A `watched` task does one thing
 * at a time, and the timeline waits for it to pause.
 */
export type SimTask = { dead: boolean; counted: boolean; readonly watched: boolean }

type ScheduledEvent = {
  readonly at: number
  readonly order: number
  readonly run: () => void | Promise<void>
  off: boolean
}

/**
 * A virtual clock in ms. Each event runs with all its consequences before the next, and time only passes
 * between events. This makes a seed reproducible regardless of the real machine's speed.
 */
export type Timeline = {
  readonly now: () => number
  readonly after: (ms: number, run: ScheduledEvent['run']) => Cancel
  /** Suspends a task for `ms`, or until the signal aborts. */
  readonly pause: (work: SimTask, ms: number, signal?: AbortSignal) => Promise<void>
  /**
   * Starts a task. If it is `watched`, simulated time stands still until it pauses. A task that does several
   * things concurrently must not be watched, and may only await the timeline.
   */
  readonly begin: (watched?: boolean) => SimTask
  /** Marks a task as finished or killed. */
  readonly end: (work: SimTask) => void
  /** Runs events until the condition holds or `ms` have passed, and returns whether it holds. */
  readonly runUntil: (condition: () => boolean, ms: number) => Promise<boolean>
}

type State = {
  now: number
  order: number
  busy: number
  onIdle: () => void
  readonly planned: ScheduledEvent[]
}

const insert = ({ planned }: State, event: ScheduledEvent): void => {
  let index = planned.length
  while (index > 0 && (planned[index - 1]?.at ?? 0) > event.at) index -= 1
  planned.splice(index, 0, event)
}

const HANG_TIMEOUT_MS = 600_000

/** Sleeps while a task awaits real I/O, instead of spinning. */
const sleepUntilIdle = (state: State): Promise<void> =>
  new Promise((resolve, reject) => {
    const timer = setTimeout(
      () => reject(new Error('a task ran for ten minutes without a pause')),
      HANG_TIMEOUT_MS,
    )
    state.onIdle = () => {
      clearTimeout(timer)
      resolve()
    }
  })

/** Waits until every watched task is paused on the timeline. */
const waitUntilIdle = async (state: State): Promise<void> => {
  for (;;) {
    await new Promise((resolve) => void setImmediate(resolve))
    if (state.busy === 0) return
    await sleepUntilIdle(state)
  }
}

const count = (state: State, work: SimTask, isBusy: boolean): void => {
  if (!work.watched || work.counted === isBusy) return
  work.counted = isBusy
  state.busy += isBusy ? 1 : -1
  if (state.busy === 0) state.onIdle()
}

const pauseOf =
  (state: State, after: Timeline['after']): Timeline['pause'] =>
  (work, ms, signal) => {
    if (signal?.aborted === true) return Promise.resolve()
    return new Promise((resolve) => {
      const resume = (): void => {
        cancel()
        signal?.removeEventListener('abort', resume)
        if (work.dead) return
        count(state, work, true)
        resolve()
      }
      const cancel = after(ms, resume)
      signal?.addEventListener('abort', resume)
      count(state, work, false)
    })
  }

export const createTimeline = (begin: number): Timeline => {
  const state: State = { now: begin, order: 0, busy: 0, onIdle: () => undefined, planned: [] }
  const after: Timeline['after'] = (ms, run) => {
    state.order += 1
    const event: ScheduledEvent = { at: state.now + Math.max(0, ms), order: state.order, run, off: false }
    insert(state, event)
    return () => {
      event.off = true
    }
  }
  return {
    now: () => state.now,
    after,
    pause: pauseOf(state, after),
    begin: (watched = true) => {
      const work: SimTask = { dead: false, counted: false, watched }
      count(state, work, true)
      return work
    },
    end: (work) => {
      work.dead = true
      count(state, work, false)
    },
    runUntil: async (condition, ms) => {
      const end = state.now + ms
      while (!condition()) {
        const event = state.planned[0]
        if (event === undefined || event.at > end) return false
        state.planned.shift()
        if (event.off) continue
        state.now = event.at
        await event.run()
        await waitUntilIdle(state)
      }
      return true
    },
  }
}
