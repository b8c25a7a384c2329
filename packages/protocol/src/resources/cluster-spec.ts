import * as z from 'zod'
import { DrillsSpecSchema } from '../backups/drills.ts'
import { ClusterNameSchema, NameSchema, Sha256Schema } from '../base/ids.ts'
import { ETCD_QUOTA_MB } from '../k3s/etcd.ts'
import { ConfigValueSchema } from '../k3s/config.ts'
import { PackageNamesSchema } from '../k3s/packages.ts'
import { TimeZoneSchema } from '../schedule/schedule.ts'
import { TimeWindowSchema } from '../schedule/window.ts'
import { K3sVersionSchema } from '../k3s/version.ts'
import { AddonSpecSchema } from './addon-spec.ts'
import { AutoPatchSpecSchema } from './auto-patch.ts'
import { SnapshotsSchema, VolumeBackupsSchema } from './backup-spec.ts'
import { FileSpecSchema, RegistriesSpecSchema } from './file-spec.ts'
import { type FirewallSpec, FirewallSpecSchema } from './firewall-spec.ts'
import { labelKey, LabelsSchema, TaintSchema } from './label-spec.ts'
import { NetworkSpecSchema, nodeNetworkFields } from './network-spec.ts'

/** What Drover does by itself in each upgrade window. */
const OsUpdatesSpecSchema = z.strictObject({
  install: z
    .enum(['security', 'all', 'none'])
    .optional()
    .describe('which updates apt or dnf installs in each window; default: none'),
  reboot: z
    .enum(['if-needed', 'never'])
    .optional()
    .describe('if-needed: then reboot the hosts that report a pending reboot; default: never'),
})

type WithOsUpdates = { readonly osUpdates?: z.infer<typeof OsUpdatesSpecSchema> | undefined }

/** True if a spec asks for automatic OS updates or reboots. */
export const wantsOsMaintenance = ({ osUpdates }: WithOsUpdates): boolean =>
  (osUpdates?.install ?? 'none') !== 'none' || osUpdates?.reboot === 'if-needed'

/** Selects hosts by name, or by their labels. */
const selector = {
  names: z
    .array(NameSchema)
    .min(1)
    .max(1000)
    .optional()
    .describe('hosts by name, as drover get hosts lists them'),
  select: LabelsSchema.optional().describe('labels that a host must have, such as role: server'),
}

const labelsAndTaints = {
  labels: LabelsSchema.optional().describe('labels for the Nodes'),
  taints: z.array(TaintSchema).max(16).optional().describe('taints for the Nodes'),
}

const hostGroup = z.strictObject({ ...selector, ...labelsAndTaints })

const NodeSpecSchema = z.strictObject({
  ...labelsAndTaints,
  ...nodeNetworkFields,
  options: z
    .record(z.string(), ConfigValueSchema)
    .optional()
    .describe('k3s options for this host, which override those of its role'),
})

const binaryHash = (arch: string) =>
  Sha256Schema.optional().describe(`the SHA-256 of the k3s binary for ${arch}`)

const imageArchives = (arch: string) =>
  z
    .array(
      z.strictObject({
        name: z
          .string()
          .regex(/^[a-z0-9][a-z0-9._-]{0,120}\.(?:tar|tar\.gz|tar\.zst)$/)
          .describe('the file name, ending in .tar, .tar.gz or .tar.zst'),
        sha256: Sha256Schema.describe('the SHA-256 of the archive'),
      }),
    )
    .max(16)
    .optional()
    .describe(`the image archives for ${arch} hosts`)

const UpgradeSchema = z.strictObject({
  batch: z
    .union([z.int().min(1).max(1000), z.string().regex(/^(?:100|[1-9][0-9]?)%$/)])
    .default('10%')
    .describe('how many agents restart at once: a number, or a share of all'),
  drain: z
    .boolean()
    .default(false)
    .describe('true: drain each node before k3s restarts; default: pods keep running'),
  workloadTimeoutMinutes: z
    .int()
    .min(0)
    .max(1440)
    .optional()
    .describe(
      "how long to wait for a host's workloads after its drain, reboot or OS update; 0: don't wait; default: 10",
    ),
  volumeTimeoutMinutes: z
    .int()
    .min(0)
    .max(10_080)
    .optional()
    .describe("how long to wait for its Longhorn volumes to be healthy again; 0: don't wait; default: 120"),
  window: TimeWindowSchema.optional().describe(
    'when hosts may be upgraded and expiring certificates renewed, such as Sat 02:00-05:00; default: at any time',
  ),
  renewCertificates: z
    .boolean()
    .optional()
    .describe("false: don't restart k3s to renew its certificates before they expire; default: true"),
  timeZone: TimeZoneSchema.default('UTC').describe("the window's IANA time zone, such as Europe/Berlin"),
  autoPatch: z
    .union([z.literal(false), AutoPatchSpecSchema])
    .optional()
    .describe(
      "true: install the patch releases of the cluster's minor version in the window; default: false",
    ),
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

/**
 * The desired state of one cluster. The planner fills in the omitted protections that depend on the hosts or
 * restart k3s, so in an approved spec an omitted one is off.
 */
export const ClusterSpecSchema = z
  .strictObject({
    cluster: ClusterNameSchema.describe("the cluster's name, which can't be changed later"),
    k3s: z
      .strictObject({
        version: K3sVersionSchema.describe('the k3s release'),
        origin: z
          .enum(['release', 'cache', 'file'])
          .default('release')
          .describe(
            "where hosts get k3s: the upstream release, the coordinator's cache, or the import folder on each host",
          ),
        sha256: z
          .strictObject({ amd64: binaryHash('amd64'), arm64: binaryHash('arm64') })
          .optional()
          .describe('pins the k3s binary by architecture; default: the hashes from the cache or the release'),
        images: z
          .strictObject({ amd64: imageArchives('amd64'), arm64: imageArchives('arm64') })
          .optional()
          .describe('air-gap image archives by architecture'),
      })
      .describe('which k3s to install, and where from'),
    datastore: z
      .enum(['sqlite', 'etcd'])
      .optional()
      .describe('where k3s stores its data; default: SQLite with one server, etcd with more'),
    etcd: z
      .strictObject({
        quotaGb: z
          .int()
          .min(2)
          .max(8)
          .default(2)
          .describe(
            'the size quota of etcd on each server, in GB; a change restarts the servers one at a time',
          ),
        defrag: z
          .boolean()
          .optional()
          .describe('false: defragment only on request; default: also automatically, when it is worth it'),
      })
      .optional()
      .describe('settings of the embedded etcd; default: a quota of 2 GB'),
    snapshots: z
      .union([z.literal(false), SnapshotsSchema])
      .prefault({})
      .describe('scheduled snapshots of the datastore; false: take snapshots only on request'),
    volumeBackups: z
      .union([z.literal(false), VolumeBackupsSchema])
      .prefault({})
      .describe('backups of the data in volumes; false: back up no volume'),
    drills: z
      .union([z.literal(false), DrillsSpecSchema])
      .optional()
      .describe('scheduled restore drills; default: one every 7 days; false: only on request'),
    storesBackups: z
      .boolean()
      .optional()
      .describe(
        "false: its hosts store no copies of other clusters' or the coordinator's backups; default: true, and false in a template",
      ),
    offlineAlertAfter: z
      .string()
      .regex(/^[1-9][0-9]{0,3}[mhd]$/, 'must be a time such as 30m, 16h or 3d')
      .optional()
      .describe(
        'how long all its hosts may be offline before that alerts, such as 16h or 3d; default: about a minute',
      ),
    servers: hostGroup
      .extend({
        count: z
          .int()
          .min(1)
          .max(9)
          .default(1)
          .describe('how many servers; an even number needs a reason in accept.even'),
        spread: labelKey
          .optional()
          .describe('label of the failure domain to spread servers across, such as site'),
        accept: AcceptedSchema.optional().describe('your reasons for settings that Drover otherwise refuses'),
      })
      .describe('the hosts that run the control plane'),
    repair: z
      .strictObject({
        after: z
          .string()
          .regex(/^(?:(?:[5-9]|[1-9][0-9]{1,3})m|[1-9][0-9]?h)$/, 'must be 5m or more, such as 15m or 2h')
          .describe('how long a server must be down before a free host replaces it, such as 15m or 2h'),
      })
      .optional()
      .describe('replaces a dead server with a free host; default: no host is replaced automatically'),
    upgrade: UpgradeSchema.optional().describe('how the hosts are upgraded to another k3s version'),
    packages: PackageNamesSchema.optional().describe(
      'OS packages that every host installs from its own sources; they are never removed',
    ),
    osUpdates: OsUpdatesSpecSchema.optional().describe(
      'OS updates and reboots in upgrade.window; default: none',
    ),
    agents: hostGroup.optional().describe('the hosts that only run workloads; needs names or select'),
    nodes: z
      .record(NameSchema, NodeSpecSchema)
      .optional()
      .describe('settings of single hosts, by name, in addition to those for all servers or agents'),
    network: NetworkSpecSchema.prefault({}).describe('the addresses of nodes, pods and Services'),
    firewall: z
      .union([z.literal(false), FirewallSpecSchema])
      .optional()
      .describe(
        "blocks inbound traffic that the cluster and this section don't need; false: no firewall; default: the one that the cluster has, or a new one if its hosts need it",
      ),
    relay: z
      .boolean()
      .optional()
      .describe(
        'true: kubectl and drover ssh may reach the hosts through the coordinator, which bypasses firewall.admins; default: false',
      ),
    addons: z
      .array(AddonSpecSchema)
      .max(32)
      .optional()
      .describe('add-ons to install on the cluster, one at a time'),
    vip: VipSchema.optional().describe('a virtual IP for the Kubernetes API; default: none'),
    workloadFailover: z
      .boolean()
      .optional()
      .describe(
        "run CoreDNS and Traefik on several hosts, and move a dead host's traffic and stateless pods within seconds; default: true with several hosts",
      ),
    applicationHealth: z
      .union([
        z.literal(false),
        z.strictObject({
          exclude: z
            .array(
              z
                .string()
                .max(320)
                .regex(
                  /^[a-z0-9-]+(?:\/[a-z0-9.-]+)?$/,
                  'must be NAMESPACE or NAMESPACE/NAME, such as shop/web',
                ),
            )
            .max(100)
            .optional()
            .describe('the namespaces, or the workloads, their owners, claims and Ingresses, to leave out'),
        }),
      ])
      .prefault({})
      .describe(
        "a workload that is down, a broken Longhorn volume or an overdue certificate makes the cluster unhealthy; false: don't watch them",
      ),
    reserveMemory: z
      .boolean()
      .optional()
      .describe(
        "pods can't take the memory that k3s, Drover and the system need; default: true, unless running pods wouldn't fit",
      ),
    shutdownGraceSeconds: z
      .union([z.literal(false), z.int().min(10).max(900)])
      .optional()
      .describe(
        "how long a host's poweroff or reboot waits for its pods to stop; false: it doesn't wait; default: 60",
      ),
    apiEndpoint: z
      .string()
      .regex(
        /^[A-Za-z0-9](?:[A-Za-z0-9.:-]{0,252}[A-Za-z0-9])?$/,
        'must be a hostname or an address, without scheme and port',
      )
      .optional()
      .describe(
        "hostname or address that kubeconfigs point to, without scheme and port; default: the virtual IP, or else the first server's address",
      ),
    tlsSans: z
      .array(z.string().regex(/^[A-Za-z0-9*:](?:[A-Za-z0-9.:-]{0,252}[A-Za-z0-9])?$/))
      .max(64)
      .default([])
      .describe("more names and addresses for the Kubernetes API's certificate"),
    options: z
      .record(z.string(), ConfigValueSchema)
      .default({})
      .describe('k3s options by flag name; options that Drover sets itself are refused'),
    serverOptions: z
      .record(z.string(), ConfigValueSchema)
      .default({})
      .describe('k3s options for servers only, which override options'),
    agentOptions: z
      .record(z.string(), ConfigValueSchema)
      .default({})
      .describe('k3s options for agents only, which override options'),
    files: z
      .array(FileSpecSchema)
      .max(32)
      .optional()
      .describe('files that k3s reads, such as an audit policy; a change restarts k3s'),
    registries: RegistriesSpecSchema.optional().describe(
      "mirrors and logins of image registries, as in k3s's registries.yaml",
    ),
  })
  .meta({ id: 'ClusterSpec' })
export type ClusterSpec = z.infer<typeof ClusterSpecSchema>

/** Returns undefined if the spec has no firewall, or turns it off. */
export const firewallOf = (spec: Pick<ClusterSpec, 'firewall'> | undefined): FirewallSpec | undefined =>
  spec?.firewall === false ? undefined : spec?.firewall

/** Returns undefined if a poweroff doesn't wait for pods. */
export const shutdownGraceOf = ({ shutdownGraceSeconds: seconds }: ClusterSpec): number | undefined =>
  seconds === false ? undefined : seconds

export const desiredServerCount = ({ servers: { names, count } }: Pick<ClusterSpec, 'servers'>): number =>
  names?.length ?? count

/** Returns the etcd storage quota per server for a spec, in MB. */
export const etcdQuotaMb = ({ etcd }: Pick<ClusterSpec, 'etcd'>): number =>
  etcd === undefined ? ETCD_QUOTA_MB : etcd.quotaGb * 1024

/** Returns the spec's datastore. The default is SQLite for one server and etcd for more. */
export const datastoreOf = (spec: Pick<ClusterSpec, 'datastore' | 'servers'>): 'sqlite' | 'etcd' =>
  spec.datastore ?? (desiredServerCount(spec) > 1 ? 'etcd' : 'sqlite')
