/**
 * A simulated human operator who approves each of a scenario's specs in turn, then performs its final
 * operation, such as a restore. It retries whenever a plan fails or needs attention, and `asked` collects
 * those messages.
 */
export type SimOperator = {
  readonly asked: string[]
  approved: number
  askedAt: number | null
  /** The run whose plan was made after a crash of the coordinator, before all hosts had reported again. */
  runFromOldReports?: string | undefined
  /** The progress of the scenario's final operation, such as a restore or an upgrade. */
  last: 'not yet' | 'begun' | 'approved'
  /** True once the operator has stopped acting. */
  isStopped: boolean
}
