import * as z from 'zod'
import { EtcdIdSchema, MAX_ETCD_MEMBERS } from '../etcd-id.ts'
import { defineFactWithView } from './define-fact.ts'

/**
 * The etcd members that this host can reach as peers, or null if its own member doesn't respond. This is for
 * display only. The planner ignores it, because etcd itself refuses new members until all voters have been
 * connected for a while.
 */
export const etcdPeersFact = defineFactWithView({
  schema: z.lazy(() => z.array(EtcdIdSchema).max(MAX_ETCD_MEMBERS).readonly().nullable()),
  bare: null,
  view: () => null,
})
