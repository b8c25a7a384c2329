import type { SimTask } from './timeline.ts'
import type { SimMachine, Simulation } from './simulation.ts'

/**
 * The process that accesses a simulated host. Its calls only complete while `work` is alive, and `by` is the
 * ID of the step order that it executes.
 */
export type HostCallerProcess = {
  readonly work: SimTask
  readonly by: string | null
  readonly signal?: AbortSignal
}

export type SimHost = {
  readonly state: Simulation
  readonly machine: SimMachine
  readonly caller: HostCallerProcess
}
