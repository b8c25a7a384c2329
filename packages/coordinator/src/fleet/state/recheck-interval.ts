import type { Ms } from '@drover/protocol'
import type { FleetState } from './fleet-state.ts'

export const MAX_RECHECK_INTERVAL_MS = 120_000

const MS_PER_HUNDRED_CLUSTERS = 6_000

/**
 * Returns how long a result may be reused while none of its inputs has changed. The reuse only delays
 * noticing deadlines of many minutes, such as a snapshot that becomes overdue. The interval is 0 below 100
 * clusters and grows with the fleet, so that rechecking costs the same at any size.
 */
export const recheckIntervalOf = ({ clusters }: Pick<FleetState, 'clusters'>): Ms =>
  Math.min(MAX_RECHECK_INTERVAL_MS, Math.floor(clusters.size / 100) * MS_PER_HUNDRED_CLUSTERS)
