import type { OwnFactName, ToldFacts } from '@drover/protocol'
import type { HostReader, HostWriter } from '../host/host.ts'
import type { ReadTool } from '../host/tools.ts'

/** The input of a fact reader: a check that also repairs drift, and the number of repairs since startup. */
export type LookAfter<Seen> = { readonly look: () => Promise<Seen>; readonly repairs: () => number }

/**
 * Describes persistent host state that an order created and the resident agent maintains. At boot a separate
 * unit restores it, without the agent.
 */
export type Upkeep<F extends OwnFactName, Seen, Fault extends string> = {
  /** The name used in the log. */
  readonly name: string
  /** The fact that reports this state to the coordinator. Drift is repaired before each read of it. */
  readonly fact: F
  readonly tell: (host: HostReader, after: LookAfter<Seen>) => () => Promise<ToldFacts[F]>
  readonly look: (host: HostReader) => Promise<Seen>
  /**
   * Returns how the observed state differs from the desired one. Null if it doesn't, or if there is no
   * desired state.
   */
  readonly judge: (seen: Seen) => Fault | null
  readonly mend: (host: HostWriter, fault: Fault, seen: Seen) => Promise<void>
  /** The line logged for each fault once it has been repaired. */
  readonly said: Readonly<Record<Fault, string>>
  /** True if the operator forbids the repair on this host. */
  readonly isForbidden: (host: HostReader) => Promise<boolean>
  /** True if drift is repaired even while orders are running. */
  readonly besideOrders: boolean
  /** Faults that are still ignored while an order is running, because steps cause them temporarily. */
  readonly onlyAtRest?: readonly Fault[]
  /**
   * Faults that a step may be about to resolve. They are only repaired if a second check soon afterwards
   * finds them too.
   */
  readonly mayPass?: readonly Fault[]
  /** A program that reports changes immediately. It runs while there is state to maintain. */
  readonly follow?: {
    readonly tool: ReadTool
    readonly args: readonly string[]
    readonly isKept: (seen: Seen) => boolean
  }
}
