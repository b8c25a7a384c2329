import type { HostId, Said, Time, Witness } from '@drover/protocol'

/**
 * A probe requested from one prober: its time, target address and ports, and the ports reached. A null `id`
 * means that it must be retried.
 */
export type Asked = {
  readonly id: string | null
  readonly at: Time
  readonly ip: string
  readonly ports: readonly number[]
  readonly again: boolean
  readonly reached: readonly number[] | null
}

/**
 * The firewall rules on trial on a host, and the probe results so far. It is kept only in memory, so probes
 * are repeated after a restart.
 */
export type Trial = {
  readonly cluster: string
  readonly rules: string
  readonly required: readonly number[]
  readonly asked: ReadonlyMap<Witness, Asked>
  readonly witnessed: boolean
  readonly doubt: Said | null
}

/** Firewall trials by host. */
export type Trials = Map<HostId, Trial>

/** How long a prober may take to respond before another one is used. */
export const PATIENCE_MS = 10_000

/** Whether a probe's result may still arrive, or the probe still has to be retried. */
export const isPending = ({ id, at, reached }: Asked, now: Time): boolean =>
  reached === null && (id === null || now - at < PATIENCE_MS)

/** Clears a cluster's firewall trials, including doubted ones, when the operator chooses to continue. */
export const forgetTrials = (trials: Trials, cluster: string): void => {
  for (const [host, trial] of trials) if (trial.cluster === cluster) trials.delete(host)
}
