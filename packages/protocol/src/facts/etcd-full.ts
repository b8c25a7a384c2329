import * as z from 'zod'
import { defineFact } from './define-fact.ts'

/**
 * Set while the database of the host's etcd member has reached the quota that it was last started with. It
 * doesn't need etcd to respond, because a k3s with a full etcd exits soon after each start.
 */
export const etcdFullFact = defineFact({
  schema: z.lazy(() => z.strictObject({ sizeMb: z.int().min(0), quotaMb: z.int().min(1) }).nullable()),
  bare: null,
})
