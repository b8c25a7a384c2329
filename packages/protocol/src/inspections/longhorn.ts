import * as z from 'zod'
import { TimeSchema } from '../base/ids.ts'

const namesSchema = () =>
  z.strictObject({ count: z.int().min(0), names: z.array(z.string().max(520)).max(20) })

/** Longhorn's volumes that an upgrade endangers, or a restore of a snapshot from the time `snapshotAt`. */
export const LONGHORN_RISKS = {
  params: z.strictObject({ snapshotAt: TimeSchema.nullable() }),
  report: z.strictObject({
    total: z.int().min(0),
    faulted: namesSchema(),
    newer: namesSchema(),
    rebuilt: namesSchema().describe('older volumes whose replicas with data are all newer'),
  }),
} as const
