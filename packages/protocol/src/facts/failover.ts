import * as z from 'zod'
import { MAX_UNWATCHED_NODES } from '../failover/index.ts'
import { defineFact } from './define-fact.ts'

/** The Nodes and components for which a server can't provide `workloadFailover`. Absent if there are none. */
export const failoverGapsFact = defineFact({
  schema: z.lazy(() =>
    z
      .strictObject({
        unwatched: z
          .array(z.string().max(253))
          .max(MAX_UNWATCHED_NODES)
          .readonly()
          .describe("the working Nodes that don't answer this server's probes"),
        singleReplica: z
          .array(z.enum(['coredns', 'traefik']))
          .max(2)
          .readonly()
          .describe('the packaged components whose settings allow no second replica'),
      })
      .optional(),
  ),
  bare: undefined,
})
