type DebouncedTask = {
  /** Runs the work after `ms`, unless it is already due later or another call postpones it. */
  readonly after: (ms: number) => void
  /** Runs the work now if it is pending. */
  readonly flush: () => void
}

export const debounce = (work: () => void, monotonic: () => number): DebouncedTask => {
  let pending: { readonly timer: NodeJS.Timeout; readonly dueAt: number } | null = null
  const flush = (): void => {
    if (pending === null) return
    clearTimeout(pending.timer)
    pending = null
    work()
  }
  return {
    after: (ms) => {
      const dueAt = monotonic() + ms
      if (pending !== null && pending.dueAt > dueAt) return
      clearTimeout(pending?.timer)
      pending = { timer: setTimeout(flush, ms).unref(), dueAt }
    },
    flush,
  }
}
