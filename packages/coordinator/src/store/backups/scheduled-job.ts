import * as z from 'zod'
import { type Time, TimeSchema } from '@drover/protocol'
import type { OrderRow } from '../orders.ts'
import type { ClusterRow } from '../clusters.ts'

/**
 * The result of a job that a host ran on its own schedule. It holds only the displayed fields, because an
 * installation has tens of thousands.
 */
export type ScheduledJob = Pick<OrderRow, 'id' | 'cluster' | 'attempt' | 'createdAt'> & {
  readonly state: 'done' | 'failed' | 'refused'
  readonly message: string | null
  /** When the job's snapshot was taken, or else when its result was stored. */
  readonly endedAt: Time | null
}

const TakenSchema = z.object({ at: TimeSchema })

/** Converts an order row to a scheduled job's result, or null if it hasn't ended. */
export const scheduledJobOf = ({
  id,
  cluster,
  attempt,
  createdAt,
  endedAt,
  state,
}: Pick<OrderRow, 'id' | 'cluster' | 'attempt' | 'createdAt' | 'endedAt' | 'state'>): ScheduledJob | null => {
  const base = { id, cluster, attempt, createdAt }
  if (state.kind === 'done') {
    const taken = TakenSchema.safeParse(state.result)
    return { ...base, state: 'done', message: null, endedAt: taken.success ? taken.data.at : endedAt }
  }
  return state.kind === 'failed' || state.kind === 'refused'
    ? { ...base, state: state.kind, message: state.message, endedAt }
    : null
}

/** Whether a scheduled job belongs to this cluster, and not to a deleted one with the same name. */
export const isJobOfCluster = (cluster: ClusterRow, row: ScheduledJob): boolean =>
  row.cluster === cluster.name && row.createdAt >= cluster.createdAt

export const scheduledJobIdOf = ({ id }: ScheduledJob): string => id.split('/')[1] ?? ''
