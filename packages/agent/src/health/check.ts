import type { HealthResult, Role } from '@drover/protocol'
import type { K3sSettings } from '../core/k3s/settings/flags.ts'
import type { HostReader } from '../host/host.ts'
import type { KubeApi } from './kube-api.ts'
import type { HealthProbes } from './probes.ts'

/**
 * The result of one run of a check. Unless it passed, it is reported only once it has been seen twice in a
 * row and has lasted `graceMs`. With a `graceMs` of 0 it is reported at once.
 */
export type CheckResult = HealthResult & { readonly graceMs?: number }

/**
 * A check of several independent things returns one result for each, in a fixed order. Each result has its
 * own grace period.
 */
export type CheckOutcome = CheckResult | readonly CheckResult[]

/** What every check can use. */
export type HostContext = {
  readonly host: HostReader
  readonly probes: HealthProbes
  readonly role: Role
}

/** What the checks of a running k3s can use. */
export type K3sContext = HostContext & {
  readonly api: KubeApi
  readonly settings: K3sSettings
  /** This host's Node name, or null while its kubelet has no certificate. */
  readonly nodeName: string | null
  /** When k3s was first seen to be up, and the time now, on a monotonic clock in ms. */
  readonly upSince: number
  readonly now: number
}

export type K3sCheck = (context: K3sContext) => Promise<CheckResult>

type CheckDetails = Omit<CheckResult, 'status' | 'reason'>

export const PASSED: CheckResult = { status: 'passed' }

export const failed = (reason: string, details: CheckDetails = {}): CheckResult => ({
  status: 'failed',
  reason,
  ...details,
})

export const unknown = (reason: string, details: CheckDetails = {}): CheckResult => ({
  status: 'unknown',
  reason,
  ...details,
})

export const notApplicable = (evidence: string): CheckResult => ({
  status: 'notApplicable',
  reason: 'NotApplicable',
  evidence,
})

/** The check has too few observations so far. */
export const PENDING = unknown('CheckPending')

/** Returns the failure that is reported soonest, otherwise an unknown result, otherwise a pass. */
export const worstOf = (results: readonly CheckResult[]): CheckResult =>
  results
    .filter(({ status }) => status === 'failed')
    .toSorted((a, b) => (a.graceMs ?? 0) - (b.graceMs ?? 0))[0] ??
  results.find(({ status }) => status === 'unknown') ??
  PASSED

/** Returns for how many ms a value has been the same, and whether it has ever changed, since k3s came up. */
export type ChangeWatch = (
  value: string,
  time: Pick<K3sContext, 'now' | 'upSince'>,
) => { readonly unchangedMs: number; readonly hasChanged: boolean }

/** Watches a value that should keep changing. It compares no timestamps, so the hosts' clocks don't matter. */
export const createChangeWatch = (): ChangeWatch => {
  let last: { readonly value: string; readonly since: number; readonly hasChanged: boolean } | null = null
  return (value, { now, upSince }) => {
    if (last === null || last.since < upSince) last = { value, since: now, hasChanged: false }
    else if (last.value !== value) last = { value, since: now, hasChanged: true }
    return { unchangedMs: now - last.since, hasChanged: last.hasChanged }
  }
}
