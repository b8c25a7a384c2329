import type { Time } from '@drover/protocol'

/** The wall clock and a monotonic clock, both in milliseconds. */
type ClockSources = { readonly wallTime: () => Time; readonly monotonic?: () => number }

/**
 * Returns a clock in Unix milliseconds that starts at the current wall time and then advances monotonically.
 * Setting the system clock therefore doesn't change any age.
 */
export const createMonotonicClock = ({
  wallTime,
  monotonic = () => performance.now(),
}: ClockSources): (() => Time) => {
  const began = wallTime() - monotonic()
  return () => Math.floor(began + monotonic())
}
