import * as z from 'zod'
import { NameSchema, TimeSchema } from '../ids.ts'

/** The conditions of each member of a cluster, with likely causes before their effects. */
export const HOST_CONDITIONS = [
  'Reachable',
  'DiskAvailable',
  'InodesAvailable',
  'MemoryAvailable',
  'ClockSynchronized',
  'CertificatesValid',
  'K3sRunning',
  'APIServerAvailable',
  'EtcdMemberHealthy',
  'EndpointReachable',
  'NodeReady',
  'PodNetworkReachable',
  'DNSReachable',
  'MatchesSpec',
  'StartsAtBoot',
] as const
export type HostConditionType = (typeof HOST_CONDITIONS)[number]

/** The conditions of a cluster, with likely causes before their effects. */
export const CLUSTER_CONDITIONS = [
  'HostsHealthy',
  'EtcdQuorum',
  'EtcdAlarmsClear',
  'EtcdSpaceAvailable',
  'APIAvailable',
  'APIAcceptsWrites',
  'PodsAdmitted',
  'NodesReady',
  'PodNetworkAvailable',
  'ComponentsAvailable',
  'DNSAvailable',
  'AddonsAvailable',
  'SnapshotRecent',
  'BackupRecent',
  'BackupRedundant',
  'BackupRestorable',
] as const
export type ClusterConditionType = (typeof CLUSTER_CONDITIONS)[number]

/** The name of any condition. */
export const ConditionTypeSchema = z.enum([...HOST_CONDITIONS, ...CLUSTER_CONDITIONS])

/** One aspect of the health of a host or cluster. `True` is always the good state. */
export const ConditionSchema = z
  .strictObject({
    type: ConditionTypeSchema,
    status: z.enum(['True', 'False', 'Unknown']),
    reason: z.string().describe('the cause in CamelCase; NotApplicable where the spec rules the check out'),
    message: z.string(),
    evidence: z.string().nullable().describe('what was observed, such as a line of the k3s log'),
    remedy: z.string().nullable().describe('what to do, including the command'),
    command: z.string().nullable().describe("the command that fixes it; null: Drover can't fix it"),
    hosts: z.array(z.string()).describe('the hosts that it concerns'),
    causedBy: z
      .string()
      .optional()
      .describe(
        'the reason of the root cause, if this is only its effect; an effect has no alert of its own',
      ),
    findings: z
      .array(z.string())
      .optional()
      .describe("the codes of the cluster's findings that it stands for"),
    fromFinding: z.literal(true).optional().describe('its message is that of one of these findings'),
    lastTransitionTime: TimeSchema.describe(
      "when its status or reason last changed, or the coordinator's start",
    ),
    muted: z
      .strictObject({ reason: z.string(), by: z.string(), until: TimeSchema.nullable() })
      .nullable()
      .describe('set while its alert is muted'),
  })
  .meta({ id: 'Condition' })
export type Condition = z.infer<typeof ConditionSchema>

/** All conditions of a cluster and of its members. */
export const ClusterConditionsSchema = z
  .strictObject({
    cluster: z.string(),
    healthy: z.boolean().describe('every condition is True'),
    conditions: z.array(ConditionSchema),
    hosts: z.array(z.strictObject({ name: z.string(), conditions: z.array(ConditionSchema) })),
  })
  .meta({ id: 'ClusterConditions' })
export type ClusterConditions = z.infer<typeof ClusterConditionsSchema>

/** Body of PUT …/conditions/:type/mute. */
export const MuteBodySchema = z.strictObject({
  host: NameSchema.optional().describe('mutes a host condition on this member alone; absent: on all'),
  reason: z.string().trim().min(1).max(200),
  until: TimeSchema.nullable().optional().describe('when the mute ends; absent: when it is removed'),
})

/** Query of DELETE …/conditions/:type/mute. */
export const UnmuteQuerySchema = z.strictObject({ host: NameSchema.optional() })
