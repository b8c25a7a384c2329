import { type HealthResult, redactSecrets } from '@drover/protocol'
import { truncateText } from '../core/text.ts'
import { type CheckResult, PENDING, unknown } from './check.ts'
import { ApiUnavailableError } from '../host/kube.ts'

/** Runs one check repeatedly, and decides what to report for it. */
export type CheckRunner = {
  /**
   * Runs the check, or joins a run that hasn't finished. Resolves by the timeout at the latest. With
   * `isRequested`, one miss is enough, because the user who asked is waiting for it.
   */
  readonly run: (check: () => Promise<CheckResult>, isRequested: boolean) => Promise<void>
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
    evidence: error instanceof Error ? error.message : String(error),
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

type Miss = { readonly status: CheckResult['status']; readonly since: number; readonly count: number }

const isConfirmed = (
  { graceMs }: CheckResult,
  miss: Miss,
  at: { now: number; isRequested: boolean },
): boolean => graceMs === 0 || ((miss.count > 1 || at.isRequested) && at.now - miss.since >= (graceMs ?? 0))

export const createCheckRunner = (options: CheckRunnerOptions): CheckRunner => {
  let reported: HealthResult | undefined
  let miss: Miss | null = null
  let running: Promise<void> | null = null
  let generation = 0

  const report = (result: HealthResult | undefined): void => {
    if (identityOf(result) === identityOf(reported)) return
    reported = result
    options.onChange()
  }

  const record = (result: CheckResult, isRequested: boolean): void => {
    const { status } = result
    const now = options.monotonic()
    if (status === 'passed' || status === 'notApplicable') {
      miss = null
      return report(toReported(result))
    }
    miss = miss?.status === status ? { ...miss, count: miss.count + 1 } : { status, since: now, count: 1 }
    if (isConfirmed(result, miss, { now, isRequested })) return report(toReported(result))
    options.onMiss()
    if (reported === undefined || reported.status === 'unknown') report(PENDING)
  }

  const start = (check: () => Promise<CheckResult>, isRequested: boolean): Promise<void> =>
    new Promise((resolve) => {
      const startedIn = generation
      const timer = setTimeout(() => {
        report(unknown('CheckTimedOut'))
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
      miss = null
      report(result)
    },
    result: () => reported,
  }
}
