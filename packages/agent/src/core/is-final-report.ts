import type { OrderReport } from '@drover/protocol'

/**
 * Returns true for the final report of an order attempt. The agent resends that report until the coordinator
 * has stored it.
 */
export const isFinalReport = ({ state }: OrderReport): boolean =>
  state === 'done' || state === 'failed' || state === 'refused'
