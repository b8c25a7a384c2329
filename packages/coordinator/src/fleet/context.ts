import type { Event, ProxySettings, Time } from '@drover/protocol'
import type { Dial } from '@drover/protocol/node'
import type { Assets } from '../system/assets.ts'
import type { Hub } from './hub/hub.ts'
import type { Relay } from './hub/relay.ts'
import type { CoordinatorKeys, DataDir, Settings } from '../system/data-dir.ts'
import type { PendingQueries } from './pending-queries.ts'
import type { Log } from '../system/log.ts'
import type { ReleaseChannels } from '../system/releases/release-channels.ts'
import type { ReleaseChecksums } from '../system/releases/release-checksums.ts'
import type { SpecThread } from './spec-thread.ts'
import type { BackupStore, BackupUploadTracker } from './backup-store.ts'
import type { CoordinatorAddress } from '../core/planner/cluster-state/resolve-input.ts'
import type { Revocations } from './revocations.ts'
import type { Db } from '../store/db.ts'
import type { NewEvent } from '../store/events.ts'
import type { Lock } from '../system/lock.ts'
import type { FleetState } from './state/fleet-state.ts'

/** The dependencies shared by all parts of a running coordinator. Built once at startup. */
export type Context = {
  readonly db: Db
  readonly state: FleetState
  readonly removals: Revocations
  readonly keys: CoordinatorKeys
  readonly dataDir: DataDir
  /** `advertise` includes the URLs of the standbys. */
  readonly settings: Settings
  readonly epoch: number
  readonly startedAt: Time
  /** HTTP proxies for requests to the Internet. */
  readonly proxies: ProxySettings | undefined
  readonly pendingQueries: PendingQueries
  /** Storage for etcd snapshot backups. */
  readonly backups: BackupStore
  /**
   * On PostgreSQL, immediately publishes these artifacts or backups, or their deletion, to the standbys. It
   * never throws, because a background task retries and reports any failure.
   */
  readonly shareFiles: (paths: readonly string[]) => Promise<void>
  readonly uploads: BackupUploadTracker
  /** Returns the free bytes on the file system that contains the path. */
  readonly freeBytes: (path: string) => Promise<number>
  /** Returns the type of the file system that contains the path, or null if it is unknown. */
  readonly filesystemOf: (path: string) => Promise<string | null>
  readonly version: string
  readonly assets: Assets
  /** Checksum lists of k3s releases, from upstream or the configured mirror. */
  readonly releases: ReleaseChecksums
  /** Resolves a channel such as `stable` or `v1.36` to its current k3s release. */
  readonly channels: ReleaseChannels
  readonly specThread: SpecThread
  readonly log: Log
  /**
   * The coordinator's addresses and port. They are used to allow the coordinator in generated firewall rules,
   * and to test a host's firewall from outside.
   */
  readonly location: CoordinatorAddress
  readonly dial: Dial
  /** Maximum time that a plan request waits for hosts to respond or become idle. */
  readonly hostWaitTimeoutMs: number
  /**
   * Monotonic Unix time in milliseconds, anchored to the wall clock at startup. Use it for all ages and
   * timeouts.
   */
  readonly now: () => Time
  /** The system clock in Unix milliseconds. Use it for absolute expiry times. */
  readonly wallTime: () => Time
  /** The hub that holds the host sessions. It is set once, when the server starts. */
  readonly hub: () => Hub
  /** The streams from users to hosts. */
  readonly relay: Relay
  /**
   * The global lock. Each state change holds it from reading the state until its commit is done, so changes
   * never interleave.
   */
  readonly withLock: Lock
  /** Schedules a pass of the reconcile loop for a cluster that changed, or for all clusters if null. */
  readonly wake: (cluster: string | null) => void
  /** Commits a single event with no other change. */
  readonly emitEvent: (event: NewEvent) => Promise<void>
  /** Passes an already stored event to the subscribers. `commit` calls this. */
  readonly publishEvent: (event: Event) => void
  /** Calls back for each new event until the returned function is called. */
  readonly listen: (listener: (event: Event) => void) => () => void
}

/** The dependencies for committing a change while the caller holds the lock. */
export type CommitDeps = Pick<Context, 'db' | 'state' | 'removals' | 'now' | 'publishEvent'>

/** The dependencies for taking the lock, committing a change and waking the reconciler. */
export type ChangeDeps = CommitDeps & Pick<Context, 'withLock' | 'wake'>

/** The dependencies for signing, committing and sending orders while the caller holds the lock. */
export type OrderDeps = ChangeDeps & PlanningDeps & Pick<Context, 'epoch' | 'log' | 'hub'>

/** The dependencies for resolving a spec and planning a cluster. */
export type PlanningDeps = Pick<
  Context,
  | 'db'
  | 'state'
  | 'keys'
  | 'releases'
  | 'specThread'
  | 'location'
  | 'now'
  | 'dataDir'
  | 'removals'
  | 'settings'
>

/** The dependencies for sending a query to a host and waiting for its response. */
export type QueryDeps = Pick<Context, 'state' | 'pendingQueries' | 'now' | 'hub'>

/** The dependencies for planning an operation: asking the hosts for reports, storing a request, and its plan. */
export type OperationDeps = ChangeDeps &
  PlanningDeps &
  QueryDeps &
  Pick<Context, 'backups' | 'log' | 'hostWaitTimeoutMs'>
