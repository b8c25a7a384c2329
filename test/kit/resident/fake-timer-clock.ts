/** A clock for steps that follows vitest's fake timers, which `AbortSignal.timeout` ignores. */
export const fakeTimerClock = {
  monotonic: (): number => performance.now(),
  timeout: (ms: number): AbortSignal => {
    const controller = new AbortController()
    setTimeout(() => controller.abort(), ms)
    return controller.signal
  },
}
