import * as z from 'zod'
import { TimeSchema } from '../base/ids.ts'

/** The likelier cause of a host's death comes first. */
export const DISTRESS_KINDS = ['panic', 'io', 'memory', 'power', 'heat', 'hang'] as const

/** How the host's previous boot ended, by its journal. Null if that isn't kept. Any host can answer. */
export const LAST_BOOT = {
  params: z.strictObject({}),
  report: z
    .strictObject({
      wasClean: z.boolean(),
      endedAt: TimeSchema.describe('the time of its last entry'),
      distress: z.array(z.strictObject({ kind: z.enum(DISTRESS_KINDS), line: z.string().max(200) })).max(3),
    })
    .nullable(),
} as const
