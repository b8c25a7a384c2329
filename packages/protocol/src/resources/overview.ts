import * as z from 'zod'
import { POWER_FIELDS } from './host.ts'
import { TimeSchema } from '../base/ids.ts'
import { MessageSchema } from '../message.ts'
import { ConditionSchema } from './condition.ts'
import { QuorumUnknownSchema } from './etcd.ts'
import { EventSeqSchema } from './event.ts'
import { OccupantSchema, OutageSchema } from './host-loss.ts'
import { FindingResponseSchema, WaitResponseSchema } from './plan.ts'
import { RunResponseSchema } from './run.ts'

const ClusterOverviewSchema = z
  .strictObject({
    name: z.string(),
    datastore: z.enum(['sqlite', 'etcd']),
    createdAt: TimeSchema,
    version: z.string().optional().describe('the k3s version of its approved spec'),
    apiEndpoint: z.string().nullable().optional().describe('the URL of its Kubernetes API'),
    offlineAlertAfterMs: z
      .int()
      .optional()
      .describe('how long all its hosts may be offline without an alert'),
    settlesAt: TimeSchema.optional().describe('after such an absence, no alert is sent before this time'),
    votes: z
      .strictObject({ of: z.int(), up: z.int(), needed: z.int(), unknown: QuorumUnknownSchema })
      .describe('a server that a run is working on counts as up; of 0: none has started yet'),
    restorePoint: TimeSchema.nullable().describe(
      'when the snapshot was taken that `restore --latest` would choose',
    ),
    backupAt: TimeSchema.nullable()
      .optional()
      .describe('when the newest intact backup on the coordinator was taken; null: there is none'),
    provedAt: TimeSchema.nullable().optional().describe('when a restore drill last passed; null: never'),
    snapshotDueAt: TimeSchema.nullable().describe(
      'when its first snapshot was due; null: it has no schedule',
    ),
    nextSnapshots: z.array(z.strictObject({ host: z.string(), at: TimeSchema })),
    run: z
      .strictObject({
        id: z.string(),
        forecast: z.string(),
        state: RunResponseSchema.shape.state,
        said: MessageSchema.nullable(),
        continueWith: RunResponseSchema.shape.continueWith,
        done: z.int(),
        planned: z.int(),
        startedAt: TimeSchema,
      })
      .nullable()
      .describe('its last run, unless that has ended and needs no attention'),
    shutdown: z
      .strictObject({
        at: TimeSchema,
        returnBy: TimeSchema.nullable().describe(
          'when the other hosts count as unreachable; null: none has booted',
        ),
      })
      .optional()
      .describe('absent: no host is expected to be off'),
    pending: z
      .strictObject({ forecast: z.string(), does: z.array(MessageSchema), since: TimeSchema })
      .nullable()
      .describe('a plan that is waiting for approval'),
    differs: z
      .array(z.string())
      .nullable()
      .describe('hosts that need a step to match the approved spec; null: unknown'),
    ifLost: z
      .strictObject({ hosts: z.array(z.string()), command: z.string() })
      .optional()
      .describe('the command that goes on without these unreachable hosts; absent: there is none now'),
    waits: z.array(WaitResponseSchema),
    findings: z.array(FindingResponseSchema),
    outage: OutageSchema.optional().describe('the workloads that lost hosts affect; absent: no host is lost'),
    conditions: z
      .array(ConditionSchema)
      .optional()
      .describe(
        "the conditions of the cluster and its hosts that aren't True, root cause first. Equal ones of several hosts are merged, and those that are only Unknown because of another are left out",
      ),
  })
  .meta({ id: 'LiveCluster' })
export type ClusterOverview = z.infer<typeof ClusterOverviewSchema>

const HostOverviewSchema = z
  .strictObject({
    name: z.string(),
    state: z.enum(['pending', 'active', 'suspended', 'revoked']),
    cluster: z.string().nullable(),
    role: z.enum(['server', 'agent']).nullable(),
    member: z.enum(['voter', 'learner']).nullable(),
    leads: z.boolean(),
    enrolledAt: TimeSchema,
    joinToken: z.string().nullable().describe('the ID of the join token that it enrolled with'),
    silentSince: TimeSchema.nullable().describe('null: its Drover agent is connected'),
    others: z
      .strictObject({
        node: z.enum(['ready', 'notReady']).nullable(),
        reached: z.boolean().nullable(),
        answers: z.literal(true).optional().describe('its address answers the other hosts'),
        occupant: OccupantSchema.optional(),
      })
      .describe('what online servers report about its Node and its etcd member'),
    k3s: z.string().nullable().describe('state of the service'),
    fatal: z.string().nullable().describe("its last fatal line, while it isn't running"),
    does: MessageSchema.nullable().describe('the step that it is working on'),
    ...POWER_FIELDS,
    findings: z.array(MessageSchema),
    ip: z.string(),
    via: z.string().nullable().describe('its default gateway'),
    from: z.string().nullable().describe('the address that it connects from'),
    site: z.string().nullable().describe('the value of its label `site`'),
    cpus: z.int(),
    memoryMb: z.int(),
    freeMb: z.int(),
    os: z.string(),
    kernel: z.string(),
    arch: z.string(),
    version: z.string().nullable().describe('the k3s version'),
    agent: z.string().describe('version of its Drover agent'),
    clockMs: z.int().nullable().describe('how far its clock is ahead; 0 below half a second'),
    fsyncUs: z.int().nullable(),
    rebootPending: z.literal(true).optional(),
    cordoned: z.literal(true).optional().describe('its Node accepts no new pods'),
  })
  .meta({ id: 'LiveHost' })
export type HostOverview = z.infer<typeof HostOverviewSchema>

/** A compact point-in-time view of all clusters and hosts. */
export const OverviewSchema = z
  .strictObject({
    seq: z.int().describe('follow the changes after this one'),
    at: TimeSchema,
    startedAt: TimeSchema.describe('when the coordinator started: hosts take a while to reconnect'),
    version: z.string(),
    clusters: z.array(ClusterOverviewSchema),
    hosts: z.array(HostOverviewSchema),
  })
  .meta({ id: 'Live' })
export type Overview = z.infer<typeof OverviewSchema>

/**
 * An update to the overview: the complete entries that changed, and the names of those removed. An empty
 * update is a heartbeat.
 */
export type OverviewChange = {
  readonly after: number
  readonly seq: number
  readonly at: number
  readonly clusters?: readonly ClusterOverview[]
  readonly hosts?: readonly HostOverview[]
  readonly gone?: { readonly clusters: readonly string[]; readonly hosts: readonly string[] }
}

/** Query of GET …/live/changes. */
export const OverviewChangesQuerySchema = z.strictObject({
  after: EventSeqSchema.meta({ type: 'integer', format: 'int64' }).describe(
    'the `seq` of the overview that you have',
  ),
})
