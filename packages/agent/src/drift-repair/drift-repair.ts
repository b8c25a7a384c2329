import type { OwnFactName, ReportedFacts } from '@drover/protocol'
import type { HostReader, HostWriter } from '../host/host.ts'
import type { ReadOnlyTool } from '../host/tools.ts'

/** The input of a fact reader: a check that also repairs drift, and the number of repairs since startup. */
export type DriftChecker<Observation> = {
  readonly observe: () => Promise<Observation>
  readonly repairs: () => number
}

/**
 * Describes persistent host state that an order created and the resident agent maintains. At boot a separate
 * unit restores it, without the agent.
 */
export type DriftRepair<F extends OwnFactName, Observation, Fault extends string> = {
  /** The name used in the log. */
  readonly name: string
  /** The fact that reports this state to the coordinator. Drift is repaired before each read of it. */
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
  /** True if drift is repaired even while orders are running. */
  readonly repairsDuringOrders: boolean
  /** Faults that are still ignored while an order is running, because steps cause them temporarily. */
  readonly onlyWhenIdle?: readonly Fault[]
  /**
   * Faults that a step may be about to resolve. They are only repaired if a second check soon afterwards
   * finds them too.
   */
  readonly transientFaults?: readonly Fault[]
  /** A program that reports changes immediately. It runs while there is state to maintain. */
  readonly monitor?: {
    readonly tool: ReadOnlyTool
    readonly args: readonly string[]
    readonly isManaged: (observed: Observation) => boolean
  }
}
