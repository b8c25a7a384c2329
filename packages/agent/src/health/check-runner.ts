import { errorMessageOf, type HealthResult, redactSecrets } from '@drover/protocol'
import { truncateText } from '../core/text.ts'
import { type CheckOutcome, type CheckResult, PENDING, unknown, worstOf } from './check.ts'
import { ApiUnavailableError } from '../host/kube.ts'

/** Runs one check repeatedly, and decides what to report for it. */
export type CheckRunner = {
  /**
   * Runs the check, or joins an unfinished run, and resolves by the timeout at the latest. With
   * `isRequested`, a result that didn't pass needs no second run to confirm it, because a user is waiting.
   */
  readonly run: (check: () => Promise<CheckOutcome>, isRequested: boolean) => Promise<void>
  /** Replaces the result, and discards the result of any unfinished run. */
  readonly reset: (result?: HealthResult) => void
  readonly result: () => HealthResult | undefined
}

export type CheckRunnerOptions = {
  readonly timeoutMs: number
  readonly monotonic: () => number
  /**
   * `onChange` is called when the reported result changes. `onMiss` is called while a result that didn't pass
   * is still unconfirmed, so that the check can run again soon.
   */
  readonly onChange: () => void
  readonly onMiss: () => void
}

const toResult = (error: unknown): CheckResult =>
  unknown(error instanceof ApiUnavailableError ? 'APIUnavailable' : 'CheckError', {
    evidence: errorMessageOf(error),
  })

const toReported = ({ status, reason, subject, evidence }: CheckResult): HealthResult => ({
  status,
  ...(reason === undefined ? {} : { reason }),
  ...(subject === undefined ? {} : { subject: truncateText(subject, 200) }),
  ...(evidence === undefined
    ? {}
    : { evidence: truncateText(redactSecrets(evidence.slice(0, 4096), []), 400) }),
})

/** Evidence that differs only in its numbers, such as a back-off time, isn't worth a new report. */
const identityOf = (result: HealthResult | undefined): string =>
  JSON.stringify({ ...result, evidence: result?.evidence?.replaceAll(/\d[\dhms.]*/g, '') })

type FailureStreak = {
  readonly status: CheckResult['status']
  readonly since: number
  readonly count: number
}

/** The state of one part of a check: its confirmed result, and its current series of results that didn't pass. */
type CheckProgress = {
  readonly confirmed: CheckResult
  readonly miss: FailureStreak | null
  readonly isPending: boolean
}

type CheckTrigger = { readonly now: number; readonly isRequested: boolean }

const isConfirmed = (
  { graceMs }: CheckResult,
  miss: FailureStreak,
  { now, isRequested }: CheckTrigger,
): boolean => graceMs === 0 || ((miss.count > 1 || isRequested) && now - miss.since >= (graceMs ?? 0))

const nextPart = (
  before: CheckProgress | undefined,
  result: CheckResult,
  at: CheckTrigger,
): CheckProgress => {
  const { status } = result
  if (status === 'passed' || status === 'notApplicable')
    return { confirmed: result, miss: null, isPending: false }
  const miss =
    before?.miss?.status === status
      ? { ...before.miss, count: before.miss.count + 1 }
      : { status, since: at.now, count: 1 }
  if (isConfirmed(result, miss, at)) return { confirmed: result, miss, isPending: false }
  const confirmed = before === undefined || before.confirmed.status === 'unknown' ? PENDING : before.confirmed
  return { confirmed, miss, isPending: true }
}

/** Returns the worst result of a check's parts. A part with a specific reason wins over a pending part. */
const combine = (results: readonly CheckResult[]): CheckResult => {
  const [only, second] = results
  if (only !== undefined && second === undefined) return only
  return worstOf(results.toSorted((a, b) => Number(a === PENDING) - Number(b === PENDING)))
}

export const createCheckRunner = (options: CheckRunnerOptions): CheckRunner => {
  let reported: HealthResult | undefined
  let parts: readonly CheckProgress[] = []
  let running: Promise<void> | null = null
  let generation = 0

  const report = (result: HealthResult | undefined): void => {
    if (identityOf(result) === identityOf(reported)) return
    reported = result
    options.onChange()
  }

  const record = (outcome: CheckOutcome, isRequested: boolean): void => {
    const at = { now: options.monotonic(), isRequested }
    // A single result, such as that of an error, applies to all parts.
    const results = 'status' in outcome ? Array.from({ length: parts.length || 1 }, () => outcome) : outcome
    parts = results.map((result, index) => nextPart(parts[index], result, at))
    if (parts.some(({ isPending }) => isPending)) options.onMiss()
    report(toReported(combine(parts.map(({ confirmed }) => confirmed))))
  }

  const start = (check: () => Promise<CheckOutcome>, isRequested: boolean): Promise<void> =>
    new Promise((resolve) => {
      const startedIn = generation
      const timer = setTimeout(() => {
        const confirmed = unknown('CheckTimedOut')
        parts = parts.map((part) => ({ ...part, confirmed }))
        report(confirmed)
        resolve()
      }, options.timeoutMs)
      timer.unref()
      // A check that hangs keeps `running` set, so that further runs don't pile up behind it.
      void check()
        .catch(toResult)
        .then((result) => {
          clearTimeout(timer)
          running = null
          if (startedIn === generation) record(result, isRequested)
          resolve()
        })
    })

  return {
    run: (check, isRequested) => (running ??= start(check, isRequested)),
    reset: (result) => {
      generation += 1
      parts = []
      report(result)
    },
    result: () => reported,
  }
}
