import * as z from 'zod'
import { TimeSchema } from '../ids.ts'

export const CoordinatorIdSchema = z.string().regex(/^[0-9a-f]{8}$/)

/** One of the coordinators that share a PostgreSQL database. */
export const CoordinatorResponseSchema = z.strictObject({
  id: CoordinatorIdSchema.describe('derived from its URLs'),
  name: z.string().describe("its machine's host name"),
  state: z.enum(['active', 'standby', 'offline']),
  urls: z.array(z.string()),
  version: z.string(),
  lastSeenAt: TimeSchema,
  pendingFiles: z.int().describe('the number of shared files that it has yet to copy'),
  problem: z.string().nullable().describe("why it can't copy a shared file"),
})
