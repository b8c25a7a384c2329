import { HEALTH_CHECKS, type ReportedFacts, type SelfReportedFacts } from '@drover/protocol'

/** The health fact of a host on which every check passes. */
export const PASSING_HEALTH: NonNullable<ReportedFacts['health']> = Object.fromEntries(
  HEALTH_CHECKS.map((check) => [check, { status: 'passed' }]),
)

const K3S_RESULTS = {
  active: { status: 'passed' },
  starting: { status: 'unknown', reason: 'K3sStarting' },
  stopped: { status: 'failed', reason: 'K3sStopped' },
  failed: { status: 'unknown' },
} as const

/** Builds a scripted host's health fact from the state of its k3s. */
export const scriptedHealthOf = (
  k3s: SelfReportedFacts['k3s'],
  overrides?: ReportedFacts['health'],
): ReportedFacts['health'] =>
  k3s === null ? null : { ...PASSING_HEALTH, k3s: K3S_RESULTS[k3s.state], ...overrides }
