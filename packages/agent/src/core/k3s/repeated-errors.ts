import { isRetryLine, messageOf } from './log-lines.ts'

type LoggedError = {
  /** Its first wording, so that what is reported doesn't change with each read. */
  readonly message: string
  /** k3s's start is known to wait for this one. */
  readonly isBlocking: boolean
  readonly reads: number
  readonly firstAt: number
  readonly lastAt: number
}

/** The errors that k3s has logged lately, by their text without numbers. */
export type ErrorHistory = ReadonlyMap<string, LoggedError>

/** Which lines count, how long they must recur, and after how long a pause they are over. */
export type RepeatRule = {
  readonly isError: (line: string) => boolean
  readonly minSpanMs: number
  readonly quietMs: number
}

/** k3s logs with logrus, the Kubernetes components in it with klog, and etcd in JSON. */
const ERROR_LEVEL = /level=(?:error|fatal) msg=|^E\d{4} /
const LOGRUS_LINE = /level=\w+ msg=/
const TROUBLE =
  /\b(?:fail(?:ed|ure)|err(?:or)?|unable|cannot|refused|denied|timed out|not ready|waiting|retrying)\b/i

/** A healthy etcd or kubelet keeps warning about clients and pods. SQLite is compacted every five minutes. */
export const WHILE_UP: RepeatRule = {
  isError: (line) => ERROR_LEVEL.test(line) || (LOGRUS_LINE.test(line) && TROUBLE.test(line)),
  minSpanMs: 0,
  quietMs: 660_000,
}

/** A normal start also repeats errors, while its components wait for each other, but not for a minute. */
export const WHILE_STARTING: RepeatRule = {
  isError: (line) => ERROR_LEVEL.test(line) || TROUBLE.test(line),
  minSpanMs: 60_000,
  quietMs: 90_000,
}

const MIN_READS = 3
const MAX_ERRORS = 100
const MAX_MESSAGE_LENGTH = 2_000

/** klog puts an error of several lines below its header. */
const withFirstDetail = (line: string, at: number, lines: readonly string[]): string =>
  line.endsWith('=<') ? `${line.slice(0, -1)}${lines[at + 1]?.trim() ?? ''}` : line

/**
 * Adds the errors among the lines of one read. Errors that differ only in numbers and IDs are the same. Each
 * counts once per read, because every start of k3s logs some errors in bursts.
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
    next.set(id, { ...earlier, reads: earlier.reads + 1, lastAt: now })
  }
  const recent = [...next].filter(([, { lastAt }]) => now - lastAt < rule.quietMs)
  // One-off errors must not crowd out a new one that goes on.
  const ranked = recent.toSorted(([, a], [, b]) => b.reads - a.reads || b.lastAt - a.lastAt)
  return new Map(ranked.slice(0, MAX_ERRORS))
}

/** Returns the errors that k3s keeps logging: first those that block its start, then the oldest. */
export const repeatedErrorsOf = (history: ErrorHistory, { minSpanMs }: RepeatRule): readonly string[] =>
  [...history.values()]
    .filter(({ reads, firstAt, lastAt }) => reads >= MIN_READS && lastAt - firstAt >= minSpanMs)
    .toSorted(
      (a, b) =>
        Number(b.isBlocking) - Number(a.isBlocking) ||
        a.firstAt - b.firstAt ||
        (a.message < b.message ? -1 : 1),
    )
    .map(({ message }) => message)
