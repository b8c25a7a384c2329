import * as z from 'zod'
import { HostIdSchema, NameSchema, TimeSchema } from '../base/ids.ts'
import { RolloutSchema, StrategyRequestSchema } from '../rollouts/index.ts'
import { agentReleaseSchema, keyRotationsSchema, releaseKeySchema, signedReleaseSchema } from './release.ts'

const HostUpdateSchema = z
  .strictObject({
    id: HostIdSchema,
    name: NameSchema,
    cluster: z.string().nullable(),
    address: z.string().nullable(),
    arch: z.string().nullable(),
    version: z.string(),
    release: z.string().nullable().describe('`<version>-<hash>`; null before 0.8.0'),
    key: z.string().nullable().describe('the release key that the host has pinned'),
    state: z
      .enum([
        'current',
        'ready',
        'updating',
        'offline',
        'failed',
        'too-old',
        'newer',
        'no-key',
        'other-key',
        'other-arch',
        'denied',
      ])
      .describe(
        "ready: can be updated now; failed: its last update to this release; denied: by the host's policy",
      ),
    detail: z.string().nullable().describe('why it failed or is denied'),
  })
  .meta({ id: 'HostAgentUpdate' })
export type HostUpdate = z.infer<typeof HostUpdateSchema>
export type HostUpdateState = HostUpdate['state']

/** Whether a rollout includes a host in this state. */
export const isUpdatable = ({ state }: Pick<HostUpdate, 'state'>): boolean =>
  state === 'ready' || state === 'offline' || state === 'failed'

const PolicySchema = z
  .enum(['manual', 'auto'])
  .describe('auto: the coordinator updates every host to the signed release')

/** The coordinator's settings for agent updates. */
export const AgentUpdateSettingsSchema = z
  .strictObject({
    key: z.string().nullable().describe('the release key that join commands pin'),
    policy: PolicySchema,
    policyHeld: z.string().nullable().describe("why the policy can't start an update"),
    signed: z
      .strictObject({
        releases: z.array(z.string()),
        key: z.string(),
        signedAt: TimeSchema,
        expiresAt: TimeSchema,
      })
      .nullable()
      .describe('the last signature'),
    releases: z.array(agentReleaseSchema()).describe("the coordinator's Drover agent, for each architecture"),
  })
  .meta({ id: 'AgentUpdateSettings' })
export type AgentUpdateSettings = z.infer<typeof AgentUpdateSettingsSchema>

export const HostUpdatesSchema = z.array(HostUpdateSchema)
export const HostUpdatesQuerySchema = z.strictObject({
  key: releaseKeySchema().optional().describe("the key that will sign; default: the coordinator's"),
})

export const ReleaseKeyBodySchema = z
  .strictObject({
    key: releaseKeySchema(),
    rotations: keyRotationsSchema().default([]).describe('from the earlier keys to this one'),
  })
  .meta({ id: 'ReleaseKeyBody' })

export const UpdatePolicyBodySchema = z
  .strictObject({ policy: PolicySchema })
  .meta({ id: 'AgentUpdatePolicyBody' })

export const AgentUpdateBodySchema = z
  .strictObject({
    signed: signedReleaseSchema(),
    hosts: z
      .array(HostIdSchema)
      .max(50_000)
      .optional()
      .describe('default: all; empty: only store the signature'),
    strategy: StrategyRequestSchema.optional(),
  })
  .meta({ id: 'AgentUpdateBody' })
export type AgentUpdateBody = z.infer<typeof AgentUpdateBodySchema>

export const AgentUpdateStartedSchema = z
  .strictObject({ rollout: RolloutSchema.nullable().describe('null: none of the hosts can be updated') })
  .meta({ id: 'AgentUpdateStarted' })
