/**
 * A manually advanced clock, in milliseconds. `set` shifts only the wall clock, to simulate a change of the
 * system time.
 */
export type TestClock = {
  readonly now: () => number
  readonly wallTime: () => number
  readonly advance: (ms: number) => void
  readonly set: (by: number) => void
}

/** Creates a test clock that starts in mid-2026 by default. */
export const createTestClock = (start = 1_780_000_000_000): TestClock => {
  let at = start
  let wallOffsetMs = 0
  return {
    now: () => at,
    wallTime: () => at + wallOffsetMs,
    set: (by) => {
      wallOffsetMs += by
    },
    advance: (ms) => {
      at += ms
    },
  }
}
