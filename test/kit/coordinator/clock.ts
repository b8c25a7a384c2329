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
export const createTestClock = (begin = 1_780_000_000_000): TestClock => {
  let at = begin
  let apart = 0
  return {
    now: () => at,
    wallTime: () => at + apart,
    set: (by) => {
      apart += by
    },
    advance: (ms) => {
      at += ms
    },
  }
}
