import * as z from 'zod'
import { OsUpdateStatusSchema, RebootPendingSchema } from '../facts/os-updates.ts'
import { HostIdSchema, NameSchema, TimeSchema } from '../base/ids.ts'
import { InventorySchema } from '../inventory/index.ts'
import { LABEL_FIELDS } from './label-spec.ts'
import { MessageSchema } from '../message.ts'

const FirewallResponseSchema = z.strictObject({
  state: z
    .enum(['none', 'on trial', 'on', 'unknown'])
    .describe('on trial: the host rolls the rules back automatically unless a probe confirms them'),
  rules: z.string().nullable().describe('digest of the rules that are in force'),
  inCharge: z.string().nullable().describe('another firewall that is active on the host'),
  unread: z
    .string()
    .nullable()
    .describe("why the host couldn't read it; until it can, Drover decides nothing about it"),
  repairs: z.int().describe('how often the Drover agent has restored the rules'),
})

/** Why a host is expected to be offline. */
export const POWER_FIELDS = {
  rebooting: z
    .literal(true)
    .optional()
    .describe('Drover is rebooting it or has powered it off, and expects it back'),
  poweredOff: z
    .literal(true)
    .optional()
    .describe('a shutdown has powered it off, and it is expected to be off'),
}

const timestamps = z.record(z.string(), TimeSchema)

/**
 * A host as the API returns it. `seenAt` gives the time of each fact, and `stale` lists the facts that are
 * too old for planning.
 */
export const HostResponseSchema = z
  .strictObject({
    id: HostIdSchema,
    name: NameSchema,
    state: z.enum(['pending', 'active', 'suspended', 'revoked']),
    online: z.boolean(),
    ...POWER_FIELDS,
    lastSeen: TimeSchema.nullable(),
    address: z.string().nullable().describe('the address it last connected from'),
    agentVersion: z.string().nullable(),
    ...LABEL_FIELDS,
    cluster: z.string().nullable(),
    role: z.enum(['server', 'agent']).nullable(),
    node: z.enum(['absent', 'notReady', 'ready', 'cordoned']).nullable(),
    enrolledAt: TimeSchema,
    fingerprint: z.string(),
    replacedIn: z.string().optional().describe('the cluster that has given it up as permanently lost'),
    admittedBy: z
      .string()
      .optional()
      .describe('who has approved the free host, which lets a template create a cluster on it'),
    inventory: InventorySchema,
    clockOffsetMs: z.int().nullable(),
    seenAt: timestamps,
    stale: z.array(z.string()),
    findings: z.array(MessageSchema),
    firewall: FirewallResponseSchema.nullable().describe('null: not reported yet'),
    etcd: z
      .strictObject({
        id: z.string(),
        member: z.enum(['learner', 'voter']),
        healthy: z.boolean(),
        leads: z.boolean(),
      })
      .nullable()
      .describe("null: the host has no etcd member, or it isn't responding"),
    k3s: z
      .strictObject({ state: z.string(), version: z.string().nullable(), lastFatal: z.string().nullable() })
      .nullable(),
    rebootPending: RebootPendingSchema.optional().describe('absent: no reboot is pending'),
    osUpdates: OsUpdateStatusSchema.optional().describe(
      'absent: its Drover agent is older than 0.36.0, and reports no pending reboot either',
    ),
  })
  .meta({ id: 'Host' })
export type HostResponse = z.infer<typeof HostResponseSchema>

/** Body of POST …/replacement: the replacement host, for a spec that lists hosts by name. */
export const ReplacementBodySchema = z.strictObject({
  with: NameSchema.optional(),
  shrink: z.literal(true).optional().describe('without `with`: the cluster goes on with one server fewer'),
})

/** Query of GET …/logs: the systemd unit, and the number of latest lines to return. */
export const HostLogsQuerySchema = z.strictObject({
  unit: z.enum(['drover-agent', 'k3s', 'k3s-agent', 'kernel']).default('drover-agent'),
  previous: z
    .literal('true')
    .optional()
    .describe('the end of the previous boot, instead of the newest lines'),
  lines: z
    .string()
    .regex(/^[1-9][0-9]{0,2}$/)
    .meta({ type: 'integer', minimum: 1, maximum: 999 })
    .default('200'),
})
/** The latest log lines of a systemd unit on a host. */
export const HostLogsSchema = z.strictObject({
  host: z.string(),
  unit: z.string(),
  lines: z.array(z.string()),
})
