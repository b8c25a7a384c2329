import * as z from 'zod'
import { DrillsSpecSchema } from '../backups/drills.ts'
import { ClusterNameSchema, NameSchema, Sha256Schema } from '../ids.ts'
import { ETCD_QUOTA_MB } from '../k3s/etcd.ts'
import { ConfigValueSchema } from '../k3s/config.ts'
import { CronSchema, TimeZoneSchema } from '../schedule/schedule.ts'
import { TimeWindowSchema } from '../schedule/window.ts'
import { K3sVersionSchema } from '../k3s/version.ts'
import { DEFAULT_NETWORK_RANGES } from '../net/default-ranges.ts'
import { AddonSpecSchema } from './addon-spec.ts'
import { FirewallSpecSchema } from './firewall-spec.ts'

const labelValue = z
  .string()
  .regex(
    /^(?:[A-Za-z0-9](?:[A-Za-z0-9._-]{0,61}[A-Za-z0-9])?)?$/,
    'must be a valid label value of at most 63 characters',
  )
const labelKey = z
  .string()
  .regex(
    /^(?:[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?\/)?[A-Za-z0-9](?:[A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$/,
    'must be a valid label key',
  )

/** Kubernetes label keys to values. */
export const LabelsSchema = z.record(labelKey, labelValue)

/** A taint: key, value (may be empty) and effect. */
export const TaintSchema = z.strictObject({
  key: labelKey,
  value: labelValue.default(''),
  effect: z.enum(['NoSchedule', 'PreferNoSchedule', 'NoExecute']),
})

/** Any interface name that Linux accepts, unless it starts like an IP address or a command-line option. */
const interfaceName = z.string().regex(/^(?!-|\d+\.\d+\.)[\p{L}\p{N}!-.;-@[-`{-~]{1,15}$/u)

const cidr = z.union([z.cidrv4(), z.cidrv6()])

/** Selects hosts by name, or by the labels that they got at enrolment. */
const selector = { names: z.array(NameSchema).min(1).max(1000).optional(), select: LabelsSchema.optional() }

const labelsAndTaints = {
  labels: LabelsSchema.optional().describe('labels for their Nodes'),
  taints: z.array(TaintSchema).max(16).optional(),
}

const hostGroup = z.strictObject({ ...selector, ...labelsAndTaints })

const ArtifactsSchema = z.strictObject({
  binary: Sha256Schema.optional(),
  images: z
    .array(
      z.strictObject({
        name: z.string().regex(/^[a-z0-9][a-z0-9._-]{0,120}\.(?:tar|tar\.gz|tar\.zst)$/),
        sha256: Sha256Schema,
      }),
    )
    .max(16)
    .optional(),
})

const keepPeriods = (periods: string) =>
  z
    .int()
    .min(0)
    .max(1000)
    .optional()
    .describe(`the coordinator also keeps the newest backup of each of this many ${periods} that have one`)

const SnapshotsSchema = z.strictObject({
  schedule: CronSchema.default('0 */6 * * *').describe(
    'when each server takes a snapshot: minute, hour, day of the month, month, weekday',
  ),
  timeZone: TimeZoneSchema.default('UTC'),
  keep: z.int().min(1).max(64).default(8).describe('how many good scheduled snapshots each server retains'),
  keepHourly: keepPeriods('hours'),
  keepDaily: keepPeriods('days'),
  keepWeekly: keepPeriods('weeks'),
  keepMonthly: keepPeriods('months'),
})

const UpgradeSchema = z.strictObject({
  batch: z
    .union([z.int().min(1).max(1000), z.string().regex(/^(?:100|[1-9][0-9]?)%$/)])
    .default('10%')
    .describe('how many agents restart at once: a number, or a share of all'),
  drain: z
    .boolean()
    .default(false)
    .describe('true: drain each node before k3s restarts; default: pods keep running'),
  window: TimeWindowSchema.optional().describe(
    'when hosts may be upgraded and expiring certificates renewed; default: upgrades at any time, certificate renewal only on request',
  ),
  timeZone: TimeZoneSchema.default('UTC').describe("the window's time zone"),
})

const reason = z
  .string()
  .regex(/^[^\p{Cc}\p{Cf}\p{Zl}\p{Zp}]{3,200}$/u, 'must be a reason of 3 to 200 characters on one line')

/** Risky settings that Drover rejects unless the spec gives a reason for them. */
const AcceptedSchema = z.strictObject({
  even: reason.optional().describe('your reason for an even number of servers'),
  distance: reason.optional().describe('your reason for servers more than 100 ms apart'),
})

/** A virtual IP for the Kubernetes API, which one of the servers always holds. */
const VipSchema = z.strictObject({
  address: z.ipv4().describe("the virtual IP: a free address in the servers' network"),
  by: z
    .enum(['kube-vip', 'keepalived'])
    .default('kube-vip')
    .describe('what keeps it on a healthy server: kube-vip (a pod) or keepalived (a service)'),
})

/** The desired state of one cluster. */
export const ClusterSpecSchema = z
  .strictObject({
    cluster: ClusterNameSchema,
    k3s: z.strictObject({
      version: K3sVersionSchema,
      origin: z
        .enum(['release', 'cache', 'file'])
        .default('release')
        .describe("the upstream release, the coordinator's cache, or the import folder on each host"),
      sha256: z.strictObject({ amd64: Sha256Schema.optional(), arm64: Sha256Schema.optional() }).optional(),
      images: z
        .strictObject({ amd64: ArtifactsSchema.shape.images, arm64: ArtifactsSchema.shape.images })
        .optional()
        .describe('air-gap image archives by architecture'),
    }),
    datastore: z
      .enum(['sqlite', 'etcd'])
      .optional()
      .describe('default: SQLite with one server, etcd with more'),
    etcd: z
      .strictObject({
        quotaGb: z
          .int()
          .min(2)
          .max(8)
          .describe('the size quota of etcd on each server; a change restarts the servers one at a time'),
      })
      .optional()
      .describe('default: 2 GB'),
    snapshots: z
      .union([z.literal(false), SnapshotsSchema])
      .prefault({})
      .describe('false: take snapshots only on request'),
    drills: z
      .union([z.literal(false), DrillsSpecSchema])
      .optional()
      .describe('default: a restore drill every 7 days; false: only on request'),
    servers: hostGroup.extend({
      count: z.int().min(1).max(9).default(1),
      spread: labelKey
        .optional()
        .describe('label of the failure domain to spread servers across, such as site'),
      accept: AcceptedSchema.optional().describe('your reasons for settings that Drover otherwise refuses'),
    }),
    repair: z
      .strictObject({
        after: z
          .string()
          .regex(/^(?:(?:[5-9]|[1-9][0-9]{1,3})m|[1-9][0-9]?h)$/, 'must be 5m or more, such as 15m or 2h')
          .describe('how long a server must be down before a free host replaces it'),
      })
      .optional()
      .describe('default: no host is replaced automatically'),
    upgrade: UpgradeSchema.optional().describe('how the hosts are upgraded to another k3s version'),
    agents: hostGroup.optional(),
    nodes: z
      .record(NameSchema, z.strictObject(labelsAndTaints))
      .optional()
      .describe(
        'labels and taints for single hosts, by name, in addition to those for all servers or agents',
      ),
    network: z
      .strictObject({
        node: z
          .union([cidr, interfaceName])
          .describe('CIDR with the node addresses, or the name of an interface')
          .optional(),
        external: z
          .union([cidr, interfaceName])
          .describe(
            'CIDR or interface by which clients reach the hosts, if it differs from the node network; node-only ports are closed there',
          )
          .optional(),
        flannel: z
          .enum(['vxlan', 'wireguard-native', 'host-gw', 'none'])
          .describe(
            'the flannel backend for pod traffic between hosts; wireguard-native encrypts it; default: vxlan',
          )
          .optional(),
        pods: cidr.default(DEFAULT_NETWORK_RANGES[4].pods),
        services: cidr.default(DEFAULT_NETWORK_RANGES[4].services),
      })
      .prefault({}),
    firewall: FirewallSpecSchema.optional().describe('default: Drover sets up no firewall'),
    addons: z
      .array(AddonSpecSchema)
      .max(32)
      .optional()
      .describe('add-ons to install on the cluster, one at a time'),
    vip: VipSchema.optional().describe('a virtual IP for the Kubernetes API; default: none'),
    apiEndpoint: z
      .string()
      .regex(
        /^[A-Za-z0-9](?:[A-Za-z0-9.:-]{0,252}[A-Za-z0-9])?$/,
        'must be a hostname or an address, without scheme and port',
      )
      .optional(),
    tlsSans: z
      .array(z.string().regex(/^[A-Za-z0-9*](?:[A-Za-z0-9.:-]{0,252}[A-Za-z0-9])?$/))
      .max(64)
      .default([]),
    options: z
      .record(z.string(), ConfigValueSchema)
      .default({})
      .describe('k3s options by flag name; options that Drover sets itself are refused'),
    serverOptions: z.record(z.string(), ConfigValueSchema).default({}).describe('options for servers only'),
    agentOptions: z.record(z.string(), ConfigValueSchema).default({}).describe('options for agents only'),
  })
  .meta({ id: 'ClusterSpec' })
export type ClusterSpec = z.infer<typeof ClusterSpecSchema>

export const desiredServerCount = ({ servers: { names, count } }: Pick<ClusterSpec, 'servers'>): number =>
  names?.length ?? count

/** Returns the etcd storage quota per server for a spec, in MB. */
export const etcdQuotaMb = ({ etcd }: Pick<ClusterSpec, 'etcd'>): number =>
  etcd === undefined ? ETCD_QUOTA_MB : etcd.quotaGb * 1024

/** Returns the spec's datastore. The default is SQLite for one server and etcd for more. */
export const datastoreOf = (spec: Pick<ClusterSpec, 'datastore' | 'servers'>): 'sqlite' | 'etcd' =>
  spec.datastore ?? (desiredServerCount(spec) > 1 ? 'etcd' : 'sqlite')
