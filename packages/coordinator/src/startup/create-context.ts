import { EventEmitter } from 'node:events'
import { type Event, type ProxySettings, K3S_RELEASES_URL } from '@drover/protocol'
import { dial } from '@drover/protocol/node'
import { readAssets } from '../system/assets.ts'
import { createMonotonicClock } from '../system/clock.ts'
import { commit } from '../context/commit.ts'
import type { Context } from '../context/context.ts'
import { assignBackupOwners } from '../backups/assign-owners.ts'
import { withDefaultClusterUid } from '../backups/by-cluster-name.ts'
import type { BackupStore } from '../backups/backup-store.ts'
import { createFolderBackupStore } from '../backups/folder-store.ts'
import { createUploadTracker } from '../backups/uploads.ts'
import { freeDiskBytes } from '../system/free-space.ts'
import { type DataDir, readKeys, readSettings } from '../system/data-dir.ts'
import { asRemovedHost } from '../enrolment/remove-host.ts'
import type { Hub } from '../hub/index.ts'
import type { Log } from '../system/log.ts'
import { createReconcileLoop, type ReconcileLoop } from '../reconciler/reconcile-loop.ts'
import { channelServerUrlOf, createReleaseChannels } from '../releases/release-channels.ts'
import { createReleaseChecksums } from '../releases/release-checksums.ts'
import { loadDatabaseRestoreState } from '../operations/database-restore-hold.ts'
import { createSpecThread } from '../specs/spec-thread.ts'
import { openDatabase } from './open-database.ts'
import { openRevocations, type Revocations } from '../context/revocations.ts'
import { readRevokedIds, reapplyRevocations } from '../store/revocations.ts'
import { incrementEpoch } from '../store/settings.ts'
import type { OpenedDatabase, OpenDatabaseOptions } from '../store/sqlite/open.ts'
import { createLock } from '../system/lock.ts'
import { loadFleetState } from '../state/load.ts'

/** Options for starting a coordinator. `onCommit` is for tests. */
export type StartOptions = Omit<OpenDatabaseOptions, 'now'> & {
  readonly dataDir: DataDir
  readonly assetsFolder: string
  readonly version: string
  readonly log: Log
  /** Monotonic Unix time in milliseconds. Defaults to a clock anchored to `wallTime` at startup. */
  readonly now?: () => number
  /** The system clock in Unix milliseconds. Defaults to `now` if given, otherwise to `Date.now`. */
  readonly wallTime?: () => number
  /** This machine's IP addresses. Empty if unknown. */
  readonly addresses?: readonly string[]
  /** Storage for snapshot backups. Defaults to a folder in the data directory. */
  readonly backups?: BackupStore
  /** Returns the free disk space at a path. Defaults to querying the file system. */
  readonly freeBytes?: Context['freeBytes']
  /** HTTP proxies for fetching k3s releases. Defaults to none. */
  readonly proxies?: ProxySettings
  /** How long a plan request waits for hosts to respond or become idle. Defaults to 8 s. */
  readonly hostWaitTimeoutMs?: number
}

/** A context with the handles that its owner needs to set the hub once and to shut everything down. */
export type OpenedContext = {
  readonly context: Context
  readonly loop: ReconcileLoop
  readonly opened: OpenedDatabase
  readonly setHub: (hub: Hub) => void
}

/**
 * Opens the database, loads the state and increments the coordinator's start counter (epoch). It doesn't
 * start listening or planning.
 */
export const createContext = async (options: StartOptions): Promise<OpenedContext> => {
  const {
    dataDir,
    log,
    version,
    wallTime = options.now ?? Date.now,
    now = createMonotonicClock({ wallTime }),
    hostWaitTimeoutMs = 8_000,
    proxies,
    addresses = [],
    freeBytes = freeDiskBytes,
    backups = createFolderBackupStore(dataDir.snapshots, freeBytes),
  } = options
  const settings = readSettings(dataDir)
  const keys = await readKeys(dataDir)
  const opened = await openDatabase(dataDir, { ...options, now: now() })
  const { db } = opened
  const removals = await syncRevocations(opened, { dataDir, now: now() })
  await assignBackupOwners({ db, keys, log, backups })
  const state = await loadFleetState(db, now(), backups)
  const epoch = await incrementEpoch(db)
  const events = createEventBus()
  await loadDatabaseRestoreState({ db, state, removals, now, log, ...events })
  const hubRef: { hub: Hub | null } = { hub: null }
  // The reconciler's timer starts here, so anything slow or likely to fail must come before this line.
  const loop = createReconcileLoop(() => context)
  const context: Context = {
    db,
    dataDir,
    log,
    version,
    settings,
    keys,
    now,
    wallTime,
    hostWaitTimeoutMs,
    dial,
    location: { addresses, port: settings.listen.port },
    ...events,
    emitEvent: (event) => commit(context, { events: [event] }),
    state,
    removals,
    backups: withDefaultClusterUid(backups, state),
    freeBytes,
    epoch,
    startedAt: now(),
    proxies,
    assets: readAssets(options.assetsFolder),
    releases: createReleaseChecksums({ base: settings.releaseBase ?? K3S_RELEASES_URL, now, proxies }),
    channels: createReleaseChannels({ base: channelServerUrlOf(settings), now, proxies }),
    specThread: createSpecThread(),
    questions: new Map(),
    uploads: createUploadTracker(),
    withLock: createLock(),
    wake: loop.wake,
    hub: () => {
      if (hubRef.hub === null) throw new Error('the hub is not up yet')
      return hubRef.hub
    },
  }
  return { context, loop, opened, setHub: (hub) => void (hubRef.hub = hub) }
}

/**
 * Syncs the revoked host and token ids between the database and the revocation file in both directions,
 * because either may be out of date.
 */
const syncRevocations = async (
  { db }: OpenedDatabase,
  { dataDir, now }: { readonly dataDir: DataDir; readonly now: number },
): Promise<Revocations> => {
  const removals = openRevocations(dataDir)
  await reapplyRevocations(db, { ids: removals.all(), now, gone: asRemovedHost })
  removals.add(await readRevokedIds(db))
  return removals
}

const createEventBus = (): Pick<Context, 'publishEvent' | 'listen'> => {
  const bus = new EventEmitter<{ event: [Event] }>()
  bus.setMaxListeners(0)
  return {
    publishEvent: (event) => void bus.emit('event', event),
    listen: (listener) => {
      bus.on('event', listener)
      return () => void bus.off('event', listener)
    },
  }
}
