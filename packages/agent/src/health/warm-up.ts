import type { HealthResult } from '@drover/protocol'
import { type CheckResult, unknown } from './check.ts'

/** The checks' own grace periods fit a host on which k3s starts faster than this. */
const SLOW_START_MS = 30_000
const MAX_WARM_UP_MS = 480_000
const STARTING_REASONS: ReadonlySet<string | undefined> = new Set(['K3sStarting', 'StartStalled'])

/** Gives the Node and the pods of a slow host more time after k3s has started. */
export type WarmUp = {
  /** Takes each result of the `k3s` check, to measure how long k3s takes to start. */
  readonly observe: (k3s: HealthResult | undefined, now: number) => void
  /**
   * During the warm-up, turns a failure into `unknown` if it has a grace period, as failures caused by a
   * start do.
   */
  readonly excuse: (result: CheckResult, now: number) => CheckResult
}

/** The warm-up lasts four times as long as the start took, and at most eight minutes. */
export const createWarmUp = (): WarmUp => {
  let startingSince: number | null = null
  let endsAt = Number.NEGATIVE_INFINITY
  return {
    observe: (k3s, now) => {
      if (k3s === undefined || k3s.reason === 'CheckTimedOut') return
      if (k3s.status === 'passed' && startingSince !== null && now - startingSince >= SLOW_START_MS)
        endsAt = now + Math.min(MAX_WARM_UP_MS, 4 * (now - startingSince))
      startingSince = STARTING_REASONS.has(k3s.reason) ? (startingSince ?? now) : null
    },
    excuse: (result, now) =>
      now < endsAt && result.status === 'failed' && (result.graceMs ?? 0) > 0
        ? unknown('WarmingUp', { evidence: result.evidence ?? result.reason ?? '', graceMs: 0 })
        : result,
  }
}
