import * as z from 'zod'
import { heldSnapshots, MOST_SNAPSHOTS, SnapshotFactSchema } from '../snapshot.ts'
import { defineViewedFact } from './define-fact.ts'

/**
 * The complete snapshots on the host, newest first. Planner rules use only those that the host's token can
 * decrypt.
 */
export const snapshotsFact = defineViewedFact({
  schema: z.lazy(() => z.array(SnapshotFactSchema).max(MOST_SNAPSHOTS).readonly()),
  bare: [],
  view: heldSnapshots,
})
