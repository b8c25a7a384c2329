import * as z from 'zod'
import { EtcdIdSchema, MOST_MEMBERS } from '../etcd-id.ts'
import { defineViewedFact } from './define-fact.ts'

/**
 * The etcd members that this host can reach as peers, or null if its own member doesn't respond. This is for
 * display only, because etcd itself refuses new members until all voters have been connected for a while.
 */
export const peersFact = defineViewedFact({
  schema: z.lazy(() => z.array(EtcdIdSchema).max(MOST_MEMBERS).readonly().nullable()),
  bare: null,
  view: () => null,
})
