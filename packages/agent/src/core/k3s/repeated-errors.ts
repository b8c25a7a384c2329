/** The errors that k3s has logged lately, each with the times of the reads that found it. */
export type ErrorHistory = ReadonlyMap<
  string,
  { readonly message: string; readonly times: readonly number[] }
>

const WINDOW_MS = 1_800_000
/** An error is over once it hasn't been logged for this long. SQLite is compacted every five minutes. */
const QUIET_MS = 660_000
const MIN_READS = 3
const MAX_ERRORS = 50

/** k3s logs with logrus, and the Kubernetes components in it with klog. */
const ERROR_LINE = /level=error msg="(.*)|^E\d{4} [\d:.]+ +\d+ [\w.-]+:\d+\] (.*)/

/** Adds the errors among the lines of one read. Errors that differ only in numbers and IDs are the same. */
export const withErrorsIn = (history: ErrorHistory, lines: readonly string[], now: number): ErrorHistory => {
  const next = new Map(history)
  for (const line of lines) {
    const [, logrus, klog] = ERROR_LINE.exec(line.slice(0, 600)) ?? []
    const message = logrus?.replace(/"$/, '').replaceAll('\\"', '"') ?? klog
    if (message === undefined) continue
    const id = message.replaceAll(/[\da-f]*\d[\da-f.]*\w?/g, '')
    const earlier = (history.get(id)?.times ?? []).filter((at) => now - at < WINDOW_MS)
    next.set(id, { message, times: [...earlier, now] })
  }
  const recent = [...next].filter(([, { times }]) => times.some((at) => now - at < QUIET_MS))
  return new Map(recent.toSorted(([, a], [, b]) => b.times.length - a.times.length).slice(0, MAX_ERRORS))
}

/** Returns the errors that k3s keeps logging, the most persistent first. */
export const repeatedErrorsOf = (history: ErrorHistory): readonly string[] =>
  [...history.values()].filter(({ times }) => times.length >= MIN_READS).map(({ message }) => message)
