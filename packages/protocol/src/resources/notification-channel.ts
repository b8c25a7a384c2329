import * as z from 'zod'
import { ClusterNameSchema, NameSchema, TimeSchema } from '../base/ids.ts'
import { TimeZoneSchema } from '../schedule/schedule.ts'
import { TimeWindowSchema } from '../schedule/window.ts'

/**
 * The formats in which Drover can send alerts. A heartbeat channel gets pings instead of alerts, and the
 * receiving service raises an alert when the pings stop.
 */
export const NOTIFICATION_FORMATS = ['webhook', 'slack', 'discord', 'ntfy', 'email', 'heartbeat'] as const
export type NotificationFormat = (typeof NOTIFICATION_FORMATS)[number]

const WebAddress = z.url({ protocol: /^https?$/ })

/** Body of POST /receivers. */
export const NotificationChannelBodySchema = z
  .strictObject({
    name: NameSchema,
    form: z.enum(NOTIFICATION_FORMATS).default('webhook'),
    to: z.string().max(2000).describe('a URL, or an e-mail address'),
    cluster: ClusterNameSchema.optional().describe('only alerts about this cluster'),
    quiet: TimeWindowSchema.optional().describe(
      'quiet hours, such as 22:00-07:00, in which only urgent alerts are sent',
    ),
    timeZone: TimeZoneSchema.default('UTC'),
    fromHosts: z
      .boolean()
      .optional()
      .describe("two hosts get its address, and alert when they can't reach the coordinator"),
  })
  .refine(({ form, cluster, quiet }) => form !== 'heartbeat' || (cluster ?? quiet) === undefined, {
    path: ['form'],
    message: 'heartbeat is about the coordinator, so it takes no cluster and no quiet hours',
  })
  .refine(
    ({ form, cluster, fromHosts }) =>
      fromHosts !== true || (!/email|heartbeat/.test(form) && cluster === undefined),
    {
      path: ['fromHosts'],
      message: "works only with a webhook, Slack, Discord or ntfy channel that isn't limited to a cluster",
    },
  )
  .refine(({ form, to }) => (form === 'email' ? z.email() : WebAddress).safeParse(to).success, {
    path: ['to'],
    message: 'must be an http:// or https:// URL, or an e-mail address for an e-mail channel',
  })
export type NotificationChannelBody = z.infer<typeof NotificationChannelBodySchema>

/** A destination for alerts. The URL's path is never included, because it is a secret. */
export const NotificationChannelResponseSchema = z
  .strictObject({
    name: z.string(),
    form: z.enum(NOTIFICATION_FORMATS),
    at: z.string().describe('the host of its URL, or its e-mail address'),
    cluster: z.string().nullable(),
    quiet: z.string().nullable(),
    timeZone: z.string(),
    sentAt: TimeSchema.nullable().describe('when an alert was last delivered'),
    failure: z.string().nullable().describe('why the last delivery failed'),
    fromHosts: z.literal(true).optional().describe("hosts alert when they can't reach the coordinator"),
    hosts: z.array(z.string()).optional().describe('with fromHosts: the hosts that do so now'),
  })
  .meta({ id: 'Receiver' })
export type NotificationChannelResponse = z.infer<typeof NotificationChannelResponseSchema>

/** Response of POST /receivers. The signing secret is shown only once. */
export const NewNotificationChannelSchema = z.strictObject({
  receiver: NotificationChannelResponseSchema,
  secret: z.string().describe('the key with which alerts are signed'),
})
