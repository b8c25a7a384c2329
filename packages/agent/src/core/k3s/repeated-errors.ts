import { isRetryLine, messageOf } from './log-lines.ts'

type LoggedError = {
  /** The error's text when it was first seen, so that the report doesn't change with each read of the log. */
  readonly message: string
  /** True if this error is known to block k3s's startup. */
  readonly isBlocking: boolean
  readonly reads: number
  readonly lines: number
  readonly firstAt: number
  readonly lastAt: number
}

/** The errors that k3s has logged lately, by their text without numbers. */
export type ErrorHistory = ReadonlyMap<string, LoggedError>

/**
 * Defines which log lines are errors, how long an error must recur before it is reported (`minSpanMs`), and
 * how long it must be absent before it is forgotten (`quietMs`).
 */
export type RepeatRule = {
  readonly isError: (line: string) => boolean
  readonly minSpanMs: number
  readonly quietMs: number
}

/** k3s logs with logrus, the Kubernetes components in it with klog, and etcd in JSON. */
const ERROR_LEVEL = /level=(?:error|fatal) msg=|^E\d{4} /
const LOGRUS_LINE = /level=\w+ msg=/
const ERROR_KEYWORDS =
  /\b(?:fail(?:ed|ure)|err(?:or)?|unable|cannot|refused|denied|timed out|not ready|waiting|retrying)\b/i

/**
 * The rule for a running k3s. Warnings from etcd and the kubelet are ignored, because both keep warning about
 * clients and pods when healthy. `quietMs` is long because SQLite is compacted only every five minutes.
 */
export const WHILE_UP: RepeatRule = {
  isError: (line) => ERROR_LEVEL.test(line) || (LOGRUS_LINE.test(line) && ERROR_KEYWORDS.test(line)),
  minSpanMs: 540_000,
  quietMs: 660_000,
}

/**
 * The rule for a starting k3s. A normal start also repeats errors while the components wait for each other,
 * but for less than a minute.
 */
export const WHILE_STARTING: RepeatRule = {
  isError: (line) => ERROR_LEVEL.test(line) || ERROR_KEYWORDS.test(line),
  minSpanMs: 60_000,
  quietMs: 90_000,
}

const MIN_READS = 3
/** An error has stopped once it has missed this many of its usual intervals, and the shortest quiet time. */
const STOPPED = { intervals: 6, minMs: 90_000 }
const MAX_ERRORS = 100
const MAX_MESSAGE_LENGTH = 2_000

/** Appends the first line of a multi-line error to its header, because klog prints the error below the header. */
const withFirstDetail = (line: string, at: number, lines: readonly string[]): string =>
  line.endsWith('=<') ? `${line.slice(0, -1)}${lines[at + 1]?.trim() ?? ''}` : line

/**
 * Adds the errors from one read of the log to the history. Errors that differ only in numbers and IDs are
 * treated as the same error. Each error counts once per read, because every start of k3s logs some errors in
 * bursts.
 */
export const withErrorsIn = (
  history: ErrorHistory,
  { lines, now }: { readonly lines: readonly string[]; readonly now: number },
  rule: RepeatRule,
): ErrorHistory => {
  const next = new Map(history)
  for (const line of lines.map(withFirstDetail).filter(rule.isError)) {
    const message = messageOf(line).slice(0, MAX_MESSAGE_LENGTH)
    const id = message.slice(0, 600).replaceAll(/[\da-f]*\d[\da-f.]*\w?/g, '')
    const earlier = history.get(id) ?? { message, isBlocking: isRetryLine(line), reads: 0, firstAt: now }
    next.set(id, { ...earlier, reads: earlier.reads + 1, lines: (next.get(id)?.lines ?? 0) + 1, lastAt: now })
  }
  const recent = [...next].filter(([, { lastAt }]) => now - lastAt < rule.quietMs)
  // Rank by count and then by recency, so that one-off errors can't crowd out a new recurring error.
  const ranked = recent.toSorted(([, a], [, b]) => b.reads - a.reads || b.lastAt - a.lastAt)
  return new Map(ranked.slice(0, MAX_ERRORS))
}

const hasStopped = ({ lines, firstAt, lastAt }: LoggedError, now: number): boolean =>
  now - lastAt >= Math.max(STOPPED.minMs, (STOPPED.intervals * (lastAt - firstAt)) / lines)

/** Returns the errors that k3s keeps logging: first those that block its start, then the oldest. */
export const repeatedErrorsOf = (
  history: ErrorHistory,
  { minSpanMs }: RepeatRule,
  now: number,
): readonly string[] =>
  [...history.values()]
    .filter(({ reads, firstAt, lastAt }) => reads >= MIN_READS && lastAt - firstAt >= minSpanMs)
    .filter((error) => !hasStopped(error, now))
    .toSorted(
      (a, b) =>
        Number(b.isBlocking) - Number(a.isBlocking) ||
        a.firstAt - b.firstAt ||
        (a.message < b.message ? -1 : 1),
    )
    .map(({ message }) => message)
