import type { OwnFactName, ToldFacts } from '@drover/protocol'
import type { HostReader, HostWriter } from '../host/host.ts'
import type { ReadTool } from '../host/tools.ts'

/** What a fact is told from: a look, which also puts right, and how often that was since the start. */
export type LookAfter<Seen> = { readonly look: () => Promise<Seen>; readonly repairs: () => number }

/**
 * Something that an order once made to stay, and that the resident agent keeps so. At boot a unit of its own
 * brings it back, without the agent.
 */
export type Upkeep<F extends OwnFactName, Seen, Fault extends string> = {
  /** What it is, for the log. */
  readonly name: string
  /** The fact that tells the coordinator of it: whenever that is read, it is looked after first. */
  readonly fact: F
  readonly tell: (host: HostReader, after: LookAfter<Seen>) => () => Promise<ToldFacts[F]>
  readonly look: (host: HostReader) => Promise<Seen>
  /** How what was seen differs from what is kept; null where it does not, or nothing is kept. */
  readonly judge: (seen: Seen) => Fault | null
  readonly mend: (host: HostWriter, fault: Fault, seen: Seen) => Promise<void>
  /** What the log says of each fault once it has been put right. */
  readonly said: Readonly<Record<Fault, string>>
  /** True where a person forbids on this host that it is put right. */
  readonly isForbidden: (host: HostReader) => Promise<boolean>
  /** True where it is put right while orders are carried out too. */
  readonly besideOrders: boolean
  /** Faults that are left alone even so while one is: a step makes them on its way. */
  readonly onlyAtRest?: readonly Fault[]
  /** Faults that a step may be about to end: put right only where a second look, soon after, finds them too. */
  readonly mayPass?: readonly Fault[]
  /** A program that tells of changes at once; it runs while there is something to keep. */
  readonly follow?: {
    readonly tool: ReadTool
    readonly args: readonly string[]
    readonly isKept: (seen: Seen) => boolean
  }
}
