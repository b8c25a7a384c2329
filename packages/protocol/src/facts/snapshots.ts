import * as z from 'zod'
import { indexSnapshotsByName, MAX_REPORTED_SNAPSHOTS, SnapshotFactSchema } from '../snapshot.ts'
import { defineFactWithView } from './define-fact.ts'

/**
 * The complete snapshots on the host, newest first. Planner rules use only those that the host's token can
 * decrypt.
 */
export const snapshotsFact = defineFactWithView({
  schema: z.lazy(() => z.array(SnapshotFactSchema).max(MAX_REPORTED_SNAPSHOTS).readonly()),
  bare: [],
  view: indexSnapshotsByName,
})
