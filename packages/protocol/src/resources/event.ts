import * as z from 'zod'
import { TimeSchema } from '../base/ids.ts'
import { MessageSchema } from '../message.ts'

/**
 * An entry in the event stream. It is sent as a server-sent event with `seq` as its id, so that a client can
 * resume after a disconnect.
 */
const EventSchema = z
  .strictObject({
    seq: z.int(),
    at: TimeSchema,
    cluster: z.string().nullable(),
    host: z.string().nullable(),
    run: z.string().nullable(),
    said: MessageSchema,
  })
  .meta({ id: 'Event' })
export type Event = z.infer<typeof EventSchema>

/** Response of GET /health. */
export const HealthSchema = z
  .strictObject({
    status: z.enum(['ok', 'degraded']),
    version: z.string(),
    epoch: z.int(),
    hosts: z.int(),
    online: z.int(),
    database: z.enum(['ok', 'failed']),
  })
  .meta({ id: 'Health' })

/** An event's sequence number, as a string. */
export const EventSeqSchema = z.string().regex(/^\d{1,15}$/)
/** Query of GET …/events: the last event that the client has received. */
export const EventQuerySchema = z.strictObject({
  after: EventSeqSchema.meta({ type: 'integer', format: 'int64' })
    .optional()
    .describe('resume after the event with this `seq`; 0: all stored events; default: only new events'),
})
