import * as z from 'zod'
import { NameSchema, TimeSchema } from '../base/ids.ts'
import { LOG_COMPONENTS, MAX_LOG_LINES } from '../wire-messages/component-logs.ts'
import { MessageSchema } from '../message.ts'

/** The component that is named in the path of …/logs/:component. */
export const LogComponentSchema = z.enum(LOG_COMPONENTS)

/** Query of …/logs/:component: the maximum age and number of lines. */
export const ComponentLogsQuerySchema = z.strictObject({
  since: z
    .string()
    .regex(/^[1-9][0-9]{0,7}$/)
    .meta({ type: 'integer', minimum: 1, maximum: 99_999_999 })
    .describe('only lines at most this many seconds old; default: any age')
    .optional(),
  lines: z
    .string()
    .regex(/^[1-9][0-9]{0,3}$/)
    .meta({ type: 'integer', minimum: 1, maximum: MAX_LOG_LINES })
    .describe('the maximum number of lines; the newest are returned')
    .default('200'),
})

/** One component's log lines from all hosts, merged by each host's timestamps. */
export const ComponentLogsSchema = z.strictObject({
  component: LogComponentSchema,
  lines: z.array(
    z.strictObject({
      at: TimeSchema,
      host: NameSchema,
      text: z.string(),
      sure: z.boolean().describe('false: other components of k3s write lines like this one, too'),
    }),
  ),
  gaps: z
    .array(z.strictObject({ at: TimeSchema, host: NameSchema, said: MessageSchema }))
    .describe('where lines are missing, and why'),
  missing: z
    .array(z.strictObject({ host: NameSchema, said: MessageSchema }))
    .describe('hosts whose lines are missing, and why'),
  more: z.boolean().describe('more lines match than were requested'),
})
export type ComponentLogs = z.infer<typeof ComponentLogsSchema>
