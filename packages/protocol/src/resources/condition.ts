import * as z from 'zod'
import { TimeSchema } from '../ids.ts'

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
] as const
export type ClusterConditionType = (typeof CLUSTER_CONDITIONS)[number]

/** One aspect of the health of a host or cluster. `True` is always the good state. */
export const ConditionSchema = z
  .strictObject({
    type: z.enum([...HOST_CONDITIONS, ...CLUSTER_CONDITIONS]),
    status: z.enum(['True', 'False', 'Unknown']),
    reason: z.string().describe('the cause in CamelCase; NotApplicable where the spec rules the check out'),
    message: z.string(),
    evidence: z.string().nullable().describe('what was observed, such as a line of the k3s log'),
    remedy: z.string().nullable().describe('what to do, including the command'),
    command: z.string().nullable().describe("the command that fixes it; null: Drover can't fix it"),
    hosts: z.array(z.string()).describe('the hosts that it concerns'),
    lastTransitionTime: TimeSchema,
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
