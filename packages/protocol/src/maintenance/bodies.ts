import * as z from 'zod'
import { NameSchema, OrderIdSchema, TimeSchema } from '../base/ids.ts'
import { MAX_ROLLOUT_ITEMS, StrategyRequestSchema } from '../rollouts/strategy.ts'
import { MAX_REBOOT_TIMEOUT_MINUTES } from './reboot-timeout.ts'

const hosts = z
  .array(NameSchema)
  .min(1)
  .max(10_000)
  .optional()
  .describe('names of members; absent: all hosts of the cluster')
const dryRun = z.boolean().optional().describe("the plan doesn't wait for approval")

/** Body of POST …/drain and POST …/uncordon. */
export const NodeMaintenanceBodySchema = z.strictObject({ hosts, dryRun })

/** The options that every kind of reboot has. */
export const RebootOptionsSchema = z.strictObject({
  ifNeeded: z.boolean().optional().describe('only hosts that report a pending reboot'),
  drain: z.boolean().optional().describe("false: don't evict pods first; default: true"),
  inWindow: z.boolean().optional().describe("begin with each host only inside the spec's upgrade.window"),
  timeoutMinutes: z
    .int()
    .min(1)
    .max(MAX_REBOOT_TIMEOUT_MINUTES)
    .optional()
    .describe('how long a host may take to return, and then to become healthy; default: 10'),
})
export type RebootOptions = z.infer<typeof RebootOptionsSchema>

/** Body of POST /clusters/NAME/reboot. */
export const RebootBodySchema = z.strictObject({ hosts, ...RebootOptionsSchema.shape, dryRun })

/** Body of POST /clusters/NAME/shutdown. */
export const ShutdownBodySchema = z.strictObject({
  deadlineMinutes: z
    .int()
    .min(1)
    .max(60)
    .optional()
    .describe('by when the last host is to be off; default: 5'),
  dryRun,
})

/** Body of POST /reboots. */
export const RebootRolloutBodySchema = z.strictObject({
  clusters: z.array(z.strictObject({ name: NameSchema, hosts })).max(MAX_ROLLOUT_ITEMS),
  freeHosts: z.array(NameSchema).max(MAX_ROLLOUT_ITEMS).describe('names of hosts that are in no cluster'),
  ...RebootOptionsSchema.shape,
  strategy: StrategyRequestSchema.optional(),
})

/** Body of POST /hosts/NAME/reboot. */
export const HostRebootBodySchema = z.strictObject({
  ifNeeded: RebootOptionsSchema.shape.ifNeeded,
  dryRun: z.boolean().optional().describe('only check that the host can be rebooted'),
})

/** The reboot of a host that is in no cluster. */
export const HostRebootSchema = z
  .strictObject({
    id: OrderIdSchema.nullable().describe('null: no reboot was started'),
    host: z.string(),
    state: z
      .enum(['not-needed', 'planned', 'rebooting', 'done', 'failed'])
      .describe('planned: the result of a dry run; done: the host is back'),
    message: z.string().nullable().describe('why it failed'),
    remedy: z.string().nullable(),
    startedAt: TimeSchema.nullable(),
    endedAt: TimeSchema.nullable(),
  })
  .meta({ id: 'HostReboot' })
export type HostReboot = z.infer<typeof HostRebootSchema>
