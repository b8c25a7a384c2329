import type {
  ClusterResponse,
  Fact,
  HostId,
  HostMeasurements,
  HostResponse,
  Plan,
  ResolvedConfig,
  Round,
  RunResponse,
  Schedule,
  Time,
} from '@drover/protocol'
import type { CachedBackup } from '../../core/backups/choose-backups.ts'
import type { PlanChange } from '../../core/effects/outline.ts'
import type { Rollout } from '../../core/rollouts/rollout.ts'
import type { ShutdownRecord } from '../../core/run/shutdown-record.ts'
import type { TemplateRecord } from '../../core/templates/template.ts'
import type { GracePeriods } from '../../store/backups/grace-periods.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { EarlierClusterBackup } from '../../store/backups/backups.ts'
import type { HostRow, StoredInventory } from '../../store/hosts.ts'
import type { ScheduledJob } from '../../store/backups/scheduled-job.ts'
import type { OrderRow } from '../../store/orders.ts'
import type { RequestRow } from '../../store/requests.ts'
import type { RunRow } from '../../store/runs.ts'
import type { K3sChange } from './k3s-changes.ts'
import type { CacheEntry } from '../../system/cache-entry.ts'
import { emptyRecoveryState, type RecoveryState } from './recovery.ts'
import type { TaskStatus } from './tasks.ts'
import type { FirewallTrials } from './firewall-trial.ts'
import { IndexedMap, type ReadonlyIndexedMap } from '../../system/indexed-map.ts'
import { createPartSharer, type PartSharer } from '../../system/share-parts.ts'
import type { FeatureStates } from './feature-state.ts'
import type { BackupLocation } from './backup-location.ts'
import type { ClusterTarget } from '../../core/templates/target.ts'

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

/**
 * Everything that planning reads, held in memory and loaded from the database at startup. The stored parts
 * are read-only here, and `commit` changes them in both places. The mutable maps last only as long as this
 * process, and any code may write to them.
 */
export type FleetState = {
  /** Without removed hosts. */
  readonly hosts: ReadonlyIndexedMap<HostId, HostRow, 'name' | 'claim'>
  readonly live: Map<HostId, HostConnection>
  readonly clusters: ReadonlyIndexedMap<string, ClusterRow, 'host'>
  /** The run in front: a cluster's newest open run, or else the last one that was in front. */
  readonly runs: ReadonlyMap<string, RunRow>
  /**
   * Each cluster's open runs, and those that no approval has made obsolete since they ended, oldest first.
   * Only these can be retried.
   */
  readonly recentRuns: ReadonlyMap<string, readonly RunRow[]>
  /** The run that each cluster names as its `specRun`. */
  readonly specRuns: ReadonlyMap<string, RunRow>
  /** By cluster UID, as they were last stored. */
  readonly gracePeriods: ReadonlyMap<string, GracePeriods>
  /** The clusters that were shut down and aren't back yet, by UID. */
  readonly shutdowns: ReadonlyMap<string, ShutdownRecord>
  /** Open step orders. An ended one stays until its host has reported newer facts. */
  readonly orders: ReadonlyIndexedMap<string, OrderRow, 'host' | 'cluster'>
  /** Open requests. Closed ones are only in the database. */
  readonly requests: ReadonlyMap<string, RequestRow>
  /** The rollouts that are approved and haven't ended. */
  readonly rollouts: ReadonlyMap<string, Rollout>
  readonly templates: ReadonlyMap<string, TemplateRecord>
  /** By cluster name, because a rollout may have yet to create the cluster. */
  readonly targets: ReadonlyMap<string, ClusterTarget>
  /** Since when each cluster's run has been waiting for each condition, by cluster name and wait key. */
  readonly waiting: ReadonlyMap<string, ReadonlyMap<string, Time>>
  /** Each host's latest scheduled snapshot results, by scheduled time and then by attempt, newest first. */
  readonly scheduledJobs: ReadonlyMap<HostId, readonly ScheduledJob[]>
  /** The complete snapshot backups that this coordinator stores, by cluster and snapshot name. */
  readonly backups: ReadonlyIndexedMap<string, CachedBackup, 'cluster'>
  /** Maps a cluster name to the UID of the latest cluster with that name, which owns its `backups`. */
  readonly backupOwners: ReadonlyMap<string, string>
  /**
   * The backups of earlier clusters whose names were reused, by UID and snapshot name. They are never pruned,
   * and no restore picks them automatically.
   */
  readonly earlierBackups: ReadonlyMap<string, EarlierClusterBackup>
  /** The hosts and targets that hold copies of backups, by `host/ID` and `target/NAME`. */
  readonly backupLocations: Map<string, BackupLocation>
  /** New firewall rules that are being tested from outside, by host. */
  readonly trials: FirewallTrials
  readonly k3sChanges: Map<HostId, K3sChange>
  /** The background tasks, by name. */
  readonly tasks: Map<string, TaskStatus>
  /** Hosts whose latest report hasn't been flushed to the database yet; see `host-reports.ts`. */
  readonly unflushedHosts: Set<HostId>
  readonly recovery: RecoveryState
  /** Whether the last write failed because the disk is full. */
  readonly disk: { isFull: boolean }
  /** The planner's latest result for each cluster, shown in the status. */
  readonly plans: Map<string, Round>
  /** Callbacks that are called with the id of every host whose row is patched, or that sends a heartbeat. */
  readonly hostWatchers: Set<(id: HostId) => void>
  /** Callbacks that are called with every order that is patched. */
  readonly orderWatchers: Set<(order: OrderRow) => void>
  /** What only one feature needs; see `defineFeatureState`. */
  readonly features: FeatureStates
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
  pendingPlans: CacheEntry<Promise<ReadonlyMap<string, string>>> | undefined
  /** The API views of finished runs' steps, by run id. */
  readonly steps: Map<string, RunResponse['orders']>
  /** Parsed schedules, by their text. */
  readonly schedules: Map<string, readonly Schedule[]>
  /** The interval in which no job is due, by cron expression and time zone. */
  readonly due: Map<string, { readonly from: Time; readonly next: Time | null }>
}

/** The fleet state with all maps writable, for `load-state.ts`, `apply-changes.ts` and tests. */
export type MutableFleetState = {
  readonly [N in keyof FleetState]: FleetState[N] extends ReadonlyMap<infer K, infer V>
    ? Map<K, V> & Omit<FleetState[N], keyof Map<K, V>>
    : FleetState[N]
}

export const emptyFleetState = (): MutableFleetState => ({
  hosts: new IndexedMap<HostId, HostRow, 'name' | 'claim'>({
    name: ({ name }) => [name],
    claim: ({ facts }) => (facts?.value.facts.claim ? [facts.value.facts.claim.cluster] : []),
  }),
  live: new Map(),
  clusters: new IndexedMap<string, ClusterRow, 'host'>({
    host: ({ resolved }) => Object.keys(resolved.roles),
  }),
  runs: new Map(),
  recentRuns: new Map(),
  specRuns: new Map(),
  gracePeriods: new Map(),
  shutdowns: new Map(),
  orders: new IndexedMap<string, OrderRow, 'host' | 'cluster'>({
    host: ({ host }) => [host],
    cluster: ({ cluster }) => [cluster],
  }),
  requests: new Map(),
  rollouts: new Map(),
  templates: new Map(),
  targets: new Map(),
  waiting: new Map(),
  scheduledJobs: new Map(),
  trials: new Map(),
  backups: new IndexedMap<string, CachedBackup, 'cluster'>({ cluster: ({ snapshot }) => [snapshot.cluster] }),
  backupOwners: new Map(),
  earlierBackups: new Map(),
  backupLocations: new Map(),
  k3sChanges: new Map(),
  tasks: new Map(),
  unflushedHosts: new Set(),
  recovery: emptyRecoveryState(),
  disk: { isFull: false },
  plans: new Map(),
  hostWatchers: new Set(),
  orderWatchers: new Set(),
  features: new Map(),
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
    pendingPlans: undefined,
    steps: new Map(),
    schedules: new Map(),
    due: new Map(),
  },
})
