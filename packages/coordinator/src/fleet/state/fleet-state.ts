import type {
  ClusterResponse,
  Fact,
  Finding,
  HostId,
  HostMeasurements,
  HostResponse,
  NetworkCheck,
  Plan,
  ResolvedConfig,
  Round,
  RunResponse,
  Schedule,
  Time,
} from '@drover/protocol'
import type { BackupAttempts, BackupFailure } from '../../core/backups/backoff.ts'
import type { CachedBackup } from '../../core/backups/choose-backups.ts'
import type { PlanChange } from '../../core/planner/outline.ts'
import type { Rollout } from '../../core/rollouts/rollout.ts'
import type { TemplateRecord } from '../../core/templates/template.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { EarlierClusterBackup } from '../../store/backups/backups.ts'
import type { HostRow, StoredInventory } from '../../store/hosts.ts'
import type { ScheduledJob } from '../../store/backups/scheduled-job.ts'
import type { OrderRow } from '../../store/orders.ts'
import type { RequestRow } from '../../store/requests.ts'
import type { RunRow } from '../../store/runs.ts'
import type { BackupFetch, BackupLocation, LocalArchive } from './archives.ts'
import { emptyHostCopyState, type HostCopyState } from './host-copies.ts'
import type { BackupDelays } from './backup-delays.ts'
import type { BackupIndex } from './backup-index.ts'
import type { ConditionMemory, K3sChange } from './condition-memory.ts'
import { type DrillState, emptyDrillState } from './drills.ts'
import type { EtcdDefrags } from './etcd-defrags.ts'
import type { FreeSpaceSample, KubeconfigRecord, Mute } from '../../store/setting-values.ts'
import type { CacheEntry } from './cache-entry.ts'
import type { KnownCoordinator } from './coordinators.ts'
import type { OutageReading } from './outages.ts'
import { emptyPatchReleases, type PatchReleases } from './patch-releases.ts'
import { emptyRecoveryState, type RecoveryState } from './recovery.ts'
import type { TaskFailure, TaskStatus } from './tasks.ts'
import type { WebTlsState } from './web-tls.ts'
import type { WorkloadWatch } from './workload-watches.ts'
import type { FirewallTrials } from './firewall-trial.ts'
import { IndexedMap, type ReadonlyIndexedMap } from '../../system/indexed-map.ts'
import { createPartSharer, type PartSharer } from '../../system/share-parts.ts'
import type { ClusterVolumes } from './volumes.ts'

/** A host's connection state, kept only in memory. `onlineAt` is when `online` last changed. */
export type HostConnection = {
  readonly online: boolean
  readonly onlineAt: Time
  /** When a disconnected host last sent a message, which may be before its session was closed. */
  readonly lastMessageAt?: Time
  readonly clockOffsetMs: number | null
  /**
   * The boot id of the host's newest session. It is set only after the check for a cloned machine using the
   * same host key.
   */
  readonly boot?: string
  /** What the host was last asked to watch, as JSON, and when. */
  readonly watch?: { readonly request: string; readonly at: Time } | undefined
  /** Since when an etcd membership change has waited for the host's report. */
  readonly factsAskedAt?: Time | undefined
}

/** The result of probing the network paths between a cluster's hosts. */
export type NetworkCheckResult = Omit<NetworkCheck, 'cluster' | 'findings'> & {
  readonly findings: readonly Finding[]
}

/**
 * Everything that planning reads, held in memory and loaded from the database at startup. The stored parts
 * are read-only here, and `commit` changes them in both places. The mutable maps last only as long as this
 * process, and any code may write to them.
 */
export type FleetState = {
  /** Without removed hosts. */
  readonly hosts: ReadonlyIndexedMap<HostId, HostRow, 'name'>
  readonly live: Map<HostId, HostConnection>
  /** When a host last connected for the first time since the coordinator's start. */
  readonly arrivals: { lastAt: Time }
  readonly clusters: ReadonlyIndexedMap<string, ClusterRow, 'host'>
  /** The open run of a cluster, or its last one. */
  readonly runs: ReadonlyMap<string, RunRow>
  /** The run that each cluster names as its `specRun`. */
  readonly specRuns: ReadonlyMap<string, RunRow>
  /** Open step orders. An ended one stays until its host has reported newer facts. */
  readonly orders: ReadonlyIndexedMap<string, OrderRow, 'host' | 'cluster'>
  /** Open requests. Closed ones are only in the database. */
  readonly requests: ReadonlyMap<string, RequestRow>
  /** The rollouts that are approved and haven't ended. */
  readonly rollouts: ReadonlyMap<string, Rollout>
  /** The IDs of the rollouts that a task is advancing right now. */
  readonly advancingRollouts: Set<string>
  readonly templates: ReadonlyMap<string, TemplateRecord>
  /** Why a template has last failed to create a cluster on a host. */
  readonly templateFailures: Map<HostId, TaskFailure & { readonly input: string }>
  /** Since when each cluster's run has been waiting for each condition, by cluster name and wait key. */
  readonly waiting: ReadonlyMap<string, ReadonlyMap<string, Time>>
  /** Each host's latest scheduled snapshot results, by scheduled time and then by attempt, newest first. */
  readonly scheduledJobs: ReadonlyMap<HostId, readonly ScheduledJob[]>
  /** The complete snapshot backups that this coordinator stores, by cluster and snapshot name. */
  readonly backups: ReadonlyIndexedMap<string, CachedBackup, 'cluster'>
  /** The UID of the cluster that has each name, or had it last. `backups` belong to these clusters. */
  readonly backupOwners: ReadonlyMap<string, string>
  /**
   * The backups of earlier clusters whose names were reused, by UID and snapshot name. They are never pruned,
   * and no restore picks them automatically.
   */
  readonly earlierBackups: ReadonlyMap<string, EarlierClusterBackup>
  /** The intact backups of the coordinator's own state that are on its disk, by id. */
  readonly coordinatorBackups: Map<string, LocalArchive>
  /** The hosts and targets that hold copies of backups, by `host/ID` and `target/NAME`. */
  readonly backupLocations: Map<string, BackupLocation>
  /** The last day's transfers from those locations to this disk, by `fetchKeyOf`. */
  readonly backupFetches: Map<string, BackupFetch>
  readonly hostCopies: HostCopyState
  /** Since when copies and drills have been outstanding. */
  readonly backupDelays: BackupDelays
  /** New firewall rules that are being tested from outside, by host. */
  readonly trials: FirewallTrials
  /** By cluster, for those with an unfinished run. */
  readonly workloadWatches: Map<string, WorkloadWatch>
  /** By cluster, for those that have lost a host. */
  readonly outages: Map<string, OutageReading>
  /** The members that have lost their node address, with their new addresses and since when they have them. */
  readonly movedHosts: Map<HostId, { readonly addresses: string; readonly since: Time }>
  /** Each cluster's latest network check result. */
  readonly networkChecks: Map<string, NetworkCheckResult>
  /** Upload attempts for snapshots that aren't backed up yet. */
  readonly backupAttempts: Map<string, BackupAttempts>
  /** Why the last upload of a snapshot failed, by cluster. */
  readonly backupErrors: Map<string, string>
  /** Hosts that refuse backup uploads because of their policy file or /etc/drover/VETO. */
  readonly backupRefusals: Map<HostId, BackupFailure>
  /** Each host's disconnect times within the last hour. */
  readonly disconnectTimes: Map<HostId, readonly Time[]>
  /** Each host's daily free disk space samples. */
  readonly freeSpace: Map<HostId, readonly FreeSpaceSample[]>
  /** The history of each cluster's conditions. */
  readonly conditions: Map<string, ConditionMemory>
  /** Each cluster's muted conditions, by its UID. They are stored, and changed only after a commit. */
  readonly mutes: Map<string, readonly Mute[]>
  /** Each cluster's personal kubeconfigs, by its UID. They are stored, and changed only after a commit. */
  readonly kubeconfigs: Map<string, readonly KubeconfigRecord[]>
  readonly k3sChanges: Map<HostId, K3sChange>
  /** Hosts that were asked to run their health checks and haven't answered yet. */
  readonly awaitedChecks: Set<HostId>
  /** The background tasks, by name. */
  readonly tasks: Map<string, TaskStatus>
  /** Hosts whose latest report hasn't been flushed to the database yet; see `host-reports.ts`. */
  readonly unflushedHosts: Set<HostId>
  readonly drills: DrillState
  /** By cluster UID. */
  readonly volumes: Map<string, ClusterVolumes>
  readonly etcdDefrags: EtcdDefrags
  readonly patchReleases: PatchReleases
  readonly recovery: RecoveryState
  /** By ID, the active one first. Empty on SQLite. */
  readonly coordinators: Map<string, KnownCoordinator>
  /** Whether the last write failed because the disk is full. */
  readonly disk: { isFull: boolean }
  readonly webTls: WebTlsState
  /** The planner's latest result for each cluster, shown in the status. */
  readonly plans: Map<string, Round>
  /** Callbacks that are called with the id of every host whose row is patched, or that sends a heartbeat. */
  readonly hostWatchers: Set<(id: HostId) => void>
  /** Callbacks that are called with every order that is patched. */
  readonly orderWatchers: Set<(order: OrderRow) => void>
  /** Caches of derived data, each checked against its source on use. */
  readonly cache: StateCaches
}

/** Caches of frequently derived data. An entry is valid for as long as its source is unchanged. */
export type StateCaches = {
  /** The changes that each plan makes, by plan id. */
  readonly changes: Map<string, PlanChange>
  /** Applied to hosts' facts and inventories before they enter the state. */
  readonly shareParts: PartSharer
  /** The order in which hosts were added to the state. */
  readonly hostPositions: Map<HostId, number>
  /** The member ids of each resolved config, in host order. */
  readonly members: WeakMap<ResolvedConfig['roles'], readonly HostId[]>
  /** The parsed plan that each cluster's run is executing. */
  readonly approved: Map<string, { readonly id: string; readonly content: Plan }>
  /**
   * Host measurements for the planner, by the inventory that they were derived from. Most hosts report the
   * same inventory for days.
   */
  readonly measured: WeakMap<StoredInventory, Fact<HostMeasurements> | null>
  /** The last API view of each cluster, with its sources and validity period. */
  readonly view: Map<string, CacheEntry<ClusterResponse> & { readonly isSteady: boolean }>
  /**
   * The cached API response for each host. `observations` tracks how long each cluster's Node reports stay
   * valid.
   */
  readonly hosts: Map<HostId, CacheEntry<HostResponse>>
  readonly observations: Map<string, CacheEntry<null>>
  backupIndex: CacheEntry<BackupIndex> | undefined
  pendingPlans: CacheEntry<Promise<ReadonlyMap<string, string>>> | undefined
  /** The API views of finished runs' steps, by run id. */
  readonly steps: Map<string, RunResponse['orders']>
  /** Parsed schedules, by their text. */
  readonly schedules: Map<string, readonly Schedule[]>
  /** The interval in which no job is due, by cron expression and time zone. */
  readonly due: Map<string, { readonly from: Time; readonly next: Time | null }>
}

/** The fleet state with all maps writable, for `load.ts`, `patch-state.ts` and tests. */
export type MutableFleetState = {
  readonly [N in keyof FleetState]: FleetState[N] extends ReadonlyMap<infer K, infer V>
    ? Map<K, V> & Omit<FleetState[N], keyof Map<K, V>>
    : FleetState[N]
}

export const emptyFleetState = (): MutableFleetState => ({
  hosts: new IndexedMap<HostId, HostRow, 'name'>({ name: ({ name }) => [name] }),
  live: new Map(),
  arrivals: { lastAt: 0 },
  clusters: new IndexedMap<string, ClusterRow, 'host'>({
    host: ({ resolved }) => Object.keys(resolved.roles),
  }),
  runs: new Map(),
  specRuns: new Map(),
  orders: new IndexedMap<string, OrderRow, 'host' | 'cluster'>({
    host: ({ host }) => [host],
    cluster: ({ cluster }) => [cluster],
  }),
  requests: new Map(),
  rollouts: new Map(),
  advancingRollouts: new Set(),
  templates: new Map(),
  templateFailures: new Map(),
  waiting: new Map(),
  scheduledJobs: new Map(),
  trials: new Map(),
  workloadWatches: new Map(),
  outages: new Map(),
  movedHosts: new Map(),
  networkChecks: new Map(),
  backups: new IndexedMap<string, CachedBackup, 'cluster'>({ cluster: ({ snapshot }) => [snapshot.cluster] }),
  backupOwners: new Map(),
  earlierBackups: new Map(),
  coordinatorBackups: new Map(),
  backupLocations: new Map(),
  backupFetches: new Map(),
  hostCopies: emptyHostCopyState(),
  backupDelays: new Map(),
  backupAttempts: new Map(),
  backupErrors: new Map(),
  backupRefusals: new Map(),
  disconnectTimes: new Map(),
  freeSpace: new Map(),
  conditions: new Map(),
  mutes: new Map(),
  kubeconfigs: new Map(),
  k3sChanges: new Map(),
  awaitedChecks: new Set(),
  tasks: new Map(),
  unflushedHosts: new Set(),
  patchReleases: emptyPatchReleases(),
  recovery: emptyRecoveryState(),
  coordinators: new Map(),
  drills: emptyDrillState(),
  volumes: new Map(),
  etcdDefrags: new Map(),
  disk: { isFull: false },
  webTls: { served: null, problem: null },
  plans: new Map(),
  hostWatchers: new Set(),
  orderWatchers: new Set(),
  cache: {
    changes: new Map(),
    shareParts: createPartSharer(),
    hostPositions: new Map(),
    members: new WeakMap(),
    approved: new Map(),
    measured: new WeakMap(),
    view: new Map(),
    hosts: new Map(),
    observations: new Map(),
    backupIndex: undefined,
    pendingPlans: undefined,
    steps: new Map(),
    schedules: new Map(),
    due: new Map(),
  },
})
