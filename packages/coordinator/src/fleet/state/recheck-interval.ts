import type { Ms } from '@drover/protocol'
import type { FleetState } from './fleet-state.ts'

export const MAX_RECHECK_INTERVAL_MS = 120_000

const MS_PER_HUNDRED_CLUSTERS = 6_000

/**
 * Returns how long a result may be reused while none of its inputs has changed. Only deadlines of many
 * minutes are noticed this much later, such as a snapshot that becomes overdue. The interval grows with the
 * fleet, so that rechecking costs the same at any size, and is 0 below 100 clusters.
 */
export const recheckIntervalOf = ({ clusters }: Pick<FleetState, 'clusters'>): Ms =>
  Math.min(MAX_RECHECK_INTERVAL_MS, Math.floor(clusters.size / 100) * MS_PER_HUNDRED_CLUSTERS)
