import type { SelfReportedFactName, ReportedFacts } from '@drover/protocol'
import type { HostReader, HostWriter } from '../host/host.ts'
import type { ReadOnlyTool } from '../host/tools.ts'

/**
 * Passed to the code that reports a host fact. `observe` checks the host and repairs any drift; `repairs`
 * counts the repairs since startup.
 */
export type DriftChecker<Observation> = {
  readonly observe: () => Promise<Observation>
  readonly repairs: () => number
}

/**
 * Defines how to detect and repair drift in host state that a step set up, such as firewall rules. The
 * long-running agent does these repairs. At boot, a separate systemd unit restores the state without the
 * agent.
 */
export type DriftRepair<F extends SelfReportedFactName, Observation, Fault extends string> = {
  /** The name used in the log. */
  readonly name: string
  /**
   * The name of the host fact that reports this state to the coordinator. Any drift is repaired before the
   * fact is read.
   */
  readonly fact: F
  readonly createFactReader: (
    host: HostReader,
    checker: DriftChecker<Observation>,
  ) => () => Promise<ReportedFacts[F]>
  readonly observe: (host: HostReader) => Promise<Observation>
  /**
   * Returns how the observed state differs from the desired one. Null if it doesn't, or if there is no
   * desired state.
   */
  readonly detect: (observed: Observation) => Fault | null
  readonly repair: (host: HostWriter, fault: Fault, observed: Observation) => Promise<void>
  /** The line logged for each fault once it has been repaired. */
  readonly logMessages: Readonly<Record<Fault, string>>
  /** True if the operator forbids the repair on this host. */
  readonly isForbidden: (host: HostReader) => Promise<boolean>
  /** True if drift is repaired even while steps are running on this host. */
  readonly repairsDuringOrders: boolean
  /** Faults that steps cause temporarily. They are never repaired while a step is running. */
  readonly onlyWhenIdle?: readonly Fault[]
  /**
   * Faults that a step may be about to resolve. They are only repaired if a second check soon afterwards
   * finds them too.
   */
  readonly transientFaults?: readonly Fault[]
  /** A program whose output triggers an immediate drift check. It runs while `isManaged` is true. */
  readonly monitor?: {
    readonly tool: ReadOnlyTool
    readonly args: readonly string[]
    readonly isManaged: (observed: Observation) => boolean
  }
}
