import type { OrderReport } from '@drover/protocol'

/**
 * Returns true if the report says that a step has ended (done, failed or refused). The agent resends such a
 * report until the coordinator has stored it.
 */
export const isFinalReport = ({ state }: OrderReport): boolean =>
  state === 'done' || state === 'failed' || state === 'refused'
