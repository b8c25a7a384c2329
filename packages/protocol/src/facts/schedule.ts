import * as z from 'zod'
import { TimeSchema } from '../ids.ts'
import { ScheduleNameSchema } from '../schedule/schedule.ts'
import { defineFactWithView } from './define-fact.ts'

const ScheduleFactSchema = z.lazy(() =>
  z.strictObject({
    text: z.string().max(8192).describe('its schedules as canonical JSON'),
    fired: z
      .record(ScheduleNameSchema, TimeSchema)
      .describe('the planned time that each schedule fired last'),
  }),
)

/** The snapshot schedules stored on the host. Planner rules see only their text. */
export const snapshotScheduleFact = defineFactWithView({
  schema: ScheduleFactSchema.nullable(),
  bare: null,
  view: (reported): string | null => reported?.text ?? null,
})
