import * as z from 'zod'
import { NameSchema, TimeSchema } from '../base/ids.ts'

/**
 * The conditions of each cluster member, each with the meaning of True. Likely causes are listed before their
 * effects.
 */
const HOST_CONDITION_MEANINGS = {
  Reachable: 'The Drover agent is connected and reports.',
  DiskAvailable: 'There is enough disk space, and the disk keeps up.',
  InodesAvailable: 'There are enough inodes.',
  MemoryAvailable: 'There is enough memory.',
  ClockSynchronized: "The clock agrees with the coordinator's.",
  CertificatesValid: 'No certificate expires soon.',
  K3sRunning: 'k3s is running and responds.',
  APIServerAvailable: 'The API server is ready.',
  EtcdMemberHealthy: 'The etcd member votes and has a leader.',
  EndpointReachable: 'The API answers at its endpoint.',
  NodeReady: 'The Node is Ready and under no pressure.',
  PodNetworkReachable: 'The pod network reaches other hosts.',
  DNSReachable: 'Cluster DNS answers.',
  MatchesSpec: 'The binary and settings match the spec.',
  StartsAtBoot: 'k3s starts at boot.',
}
export type HostConditionType = keyof typeof HOST_CONDITION_MEANINGS
export const HOST_CONDITIONS = Object.keys(HOST_CONDITION_MEANINGS) as readonly HostConditionType[]

/** The conditions of a cluster, each with the meaning of True. Likely causes are listed before their effects. */
const CLUSTER_CONDITION_MEANINGS = {
  HostsHealthy: 'All conditions of all hosts are True.',
  EtcdQuorum: 'All etcd voters are healthy.',
  EtcdAlarmsClear: 'etcd has no alarm.',
  EtcdSpaceAvailable: 'etcd uses less than 80% of its quota.',
  APIAvailable: 'The API answers on each server and at its endpoint.',
  APIAcceptsWrites: "The Nodes' Leases advance.",
  PodsAdmitted: 'The API answers a dry-run pod.',
  NodesReady: 'Every member has a Ready Node.',
  PodNetworkAvailable: 'The pod network carries traffic between hosts.',
  ComponentsAvailable: "k3s's packaged components are available.",
  DNSAvailable: 'Cluster DNS answers on every host.',
  AddonsAvailable: 'All add-ons are ready.',
  VolumesHealthy: 'No Longhorn volume is faulted or stays degraded.',
  WorkloadsAvailable:
    'No workload stays without a ready pod or keeps being killed, and no CronJob keeps failing.',
  IngressCertificatesValid: 'No certificate of the ingress is overdue for renewal.',
  NetworkProtected: 'Public addresses have a firewall and encrypted pod traffic, unless the spec opts out.',
  SnapshotRecent: 'No snapshot is overdue.',
  BackupRecent: 'No backup is overdue.',
  BackupRedundant: 'No copy of the newest backup is overdue.',
  BackupRestorable: 'No restore drill has failed or is overdue.',
}
export type ClusterConditionType = keyof typeof CLUSTER_CONDITION_MEANINGS
export const CLUSTER_CONDITIONS = Object.keys(CLUSTER_CONDITION_MEANINGS) as readonly ClusterConditionType[]

const MEANINGS = { ...HOST_CONDITION_MEANINGS, ...CLUSTER_CONDITION_MEANINGS }

/** Says what it means that a condition is True. */
export const describePassedCondition = (type: HostConditionType | ClusterConditionType): string =>
  MEANINGS[type]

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

/** Whether a cluster can be used: its Nodes are Ready, its packaged components run, and DNS answers. */
export const ClusterReadinessSchema = z
  .strictObject({
    obstacle: ConditionSchema.nullable().describe(
      'the root cause of what is still missing, which no finished run excuses; null: the cluster is ready',
    ),
  })
  .meta({ id: 'ClusterReadiness' })

/** Body of PUT …/conditions/:type/mute. */
export const MuteBodySchema = z.strictObject({
  host: NameSchema.optional().describe('mutes a host condition on this member alone; absent: on all'),
  reason: z.string().trim().min(1).max(200),
  until: TimeSchema.nullable().optional().describe('when the mute ends; absent: when it is removed'),
})

/** Query of DELETE …/conditions/:type/mute. */
export const UnmuteQuerySchema = z.strictObject({ host: NameSchema.optional() })
