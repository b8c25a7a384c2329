import type { HostId, Message, Time, FirewallProber } from '@drover/protocol'

/**
 * One machine's connection test through a host's new firewall rules: when it was requested, the target
 * address and ports, and the ports reached. A null `id` means that it must be retried.
 */
export type FirewallTrialProbe = {
  readonly id: string | null
  readonly at: Time
  readonly ip: string
  readonly ports: readonly number[]
  readonly again: boolean
  readonly reached: readonly number[] | null
}

/**
 * A host's new firewall rules that are being tested from outside, and the test results so far. It is kept
 * only in memory, so the tests are repeated after a restart.
 */
export type FirewallTrial = {
  readonly cluster: string
  readonly rules: string
  readonly required: readonly number[]
  readonly asked: ReadonlyMap<FirewallProber, FirewallTrialProbe>
  readonly witnessed: boolean
  readonly doubt: Message | null
}

/** Firewall trials by host. */
export type FirewallTrials = Map<HostId, FirewallTrial>

/** How long a machine may take to report its firewall test before another one is asked. */
export const PROBE_TIMEOUT_MS = 10_000

/** Whether a probe's result may still arrive, or the probe still has to be retried. */
export const isProbePending = ({ id, at, reached }: FirewallTrialProbe, now: Time): boolean =>
  reached === null && (id === null || now - at < PROBE_TIMEOUT_MS)

/** Forgets a cluster's firewall test results, including failed ones, when the operator chooses to continue. */
export const clearFirewallTrials = (trials: FirewallTrials, cluster: string): void => {
  for (const [host, trial] of trials) if (trial.cluster === cluster) trials.delete(host)
}
