import * as z from 'zod'
import { reportedFactSchemas } from '../facts/index.ts'

/** An agent's report of the host facts that the planner uses. All values were read `ageMs` ago. */
export const HostFactsMessageSchema = z.strictObject({
  ageMs: z.int().min(0),
  facts: z.strictObject(reportedFactSchemas()),
  /** Sent only by servers: the cluster status from the local API server, or null if it doesn't respond. */
  cluster: z
    .strictObject({
      ready: z.boolean().describe('/readyz answered ok'),
      nodes: z
        .int()
        .min(1)
        .nullable()
        .describe('the reading that holds: its parts came before, in messages `nodes` of the same session'),
    })
    .nullable(),
  /** Set on the report that answers `check-health`. */
  checkedNow: z.literal(true).optional(),
})
export type HostFactsMessage = z.infer<typeof HostFactsMessageSchema>
