import { errorMessageOf, type HealthResult, redactSecrets } from '@drover/protocol'
import { truncateText } from '../core/text.ts'
import { type CheckOutcome, type CheckResult, PENDING, unknown, worstOf } from './check.ts'
import { ApiUnavailableError } from '../host/kube.ts'

/** Runs one check repeatedly, and decides what to report for it. */
export type CheckRunner = {
  /**
   * Runs the check, or joins a run that hasn't finished. Resolves by the timeout at the latest. With
   * `isRequested`, one miss is enough, because the user who asked is waiting for it.
   */
  readonly run: (check: () => Promise<CheckOutcome>, isRequested: boolean) => Promise<void>
  /** Replaces the result, and discards that of an unfinished run. */
  readonly reset: (result?: HealthResult) => void
  readonly result: () => HealthResult | undefined
}

export type CheckRunnerOptions = {
  readonly timeoutMs: number
  readonly monotonic: () => number
  /** Called when the reported result changes, and at a first miss, which is worth checking again soon. */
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

/** One result of a check: what counts for now, and the current series of misses. */
type CheckProgress = {
  readonly confirmed: CheckResult
  readonly miss: FailureStreak | null
  readonly isPending: boolean
}

type Moment = { readonly now: number; readonly isRequested: boolean }

const isConfirmed = ({ graceMs }: CheckResult, miss: FailureStreak, { now, isRequested }: Moment): boolean =>
  graceMs === 0 || ((miss.count > 1 || isRequested) && now - miss.since >= (graceMs ?? 0))

const nextPart = (before: CheckProgress | undefined, result: CheckResult, at: Moment): CheckProgress => {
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

/** A part with a reason says more than one that is still being checked. */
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
      // A check that hangs keeps `running` set, so that no second one piles up behind it.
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
