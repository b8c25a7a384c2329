import type { Context } from '../context.ts'
import { readPendingPlans } from '../../store/plans.ts'
import { validCacheEntry } from '../../system/cache-entry.ts'
import { recheckIntervalOf } from './recheck-interval.ts'
import type { FleetState } from './fleet-state.ts'

/** Call it after a plan or a cluster has been stored. */
export const forgetPendingPlans = ({ cache }: Pick<FleetState, 'cache'>): void => {
  cache.pendingPlans = undefined
}

/**
 * Returns the ids of the plans awaiting approval, by cluster. The query visits every cluster, so it is
 * cached.
 */
export const pendingPlansOf = async ({
  db,
  state,
  now,
}: Pick<Context, 'db' | 'state' | 'now'>): Promise<ReadonlyMap<string, string>> => {
  const { cache } = state
  const at = now()
  const entry = validCacheEntry(cache.pendingPlans, [], at) ?? {
    sources: [],
    from: at,
    to: at + recheckIntervalOf(state),
    made: readPendingPlans(db),
  }
  cache.pendingPlans = entry
  try {
    return await entry.made
  } catch (error) {
    forgetPendingPlans(state)
    throw error
  }
}
