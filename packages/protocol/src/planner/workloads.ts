import type { HostId } from '../base/ids.ts'
import type { LateWorkloads, NodeWorkloads, RestoredWorkloads } from '../inspections/index.ts'

/** What depended on a host just before a run drained, rebooted or updated it. */
export type InterruptedHost = {
  readonly before: NodeWorkloads
  /** False if the host's Node stays cordoned, or leaves the cluster. */
  readonly returns: boolean
  /** Identifies the host's boot during which `before` was read. */
  readonly boot: string
}

/**
 * A server's latest report about a host's workloads. `phase` says whether the report is from before the run
 * interrupts the host, while the host is away, or after the host is back. The phase `restored` is about the
 * whole cluster, and belongs to the server that has restored it. All other fields are omitted until the
 * server has answered.
 */
export type WorkloadReading = {
  readonly phase: 'before' | 'away' | 'back' | 'restored'
  readonly found?: NodeWorkloads
  readonly late?: LateWorkloads
  readonly restored?: RestoredWorkloads | null
  readonly error?: string
}

/** What a run knows about workloads. A host stays in `interrupted` until its workloads are back. */
export type RunWorkloads = {
  readonly run: string
  /** False if no connected server can report on workloads. */
  readonly canInspect: boolean
  readonly interrupted: Readonly<Record<HostId, InterruptedHost>>
  readonly readings: Readonly<Record<HostId, WorkloadReading>>
  /** The workloads on any host that have gone down during an unattended run, such as `Deployment shop/web`. */
  readonly newlyDown?: readonly string[]
}
