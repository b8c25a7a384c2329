import { EventEmitter } from 'node:events'
import { type Event, type ProxySettings, K3S_RELEASES_URL } from '@drover/protocol'
import { dial } from '@drover/protocol/node'
import { readAssets } from '../system/assets.ts'
import { createMonotonicClock } from '../system/clock.ts'
import { commit } from '../context/commit.ts'
import type { Context } from '../context/context.ts'
import { assignBackupOwners } from '../backups/assign-owners.ts'
import { withDefaultClusterUid } from '../backups/by-cluster-name.ts'
import { loadCoordinatorBackups } from '../archives/coordinator-backups.ts'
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
import { incrementEpoch, readSetting } from '../store/settings.ts'
import type { OpenedDatabase, OpenDatabaseOptions } from '../store/sqlite/open.ts'
import { activateNextSigningKey } from '../system/next-signing-key.ts'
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
  } = options
  const settings = readSettings(dataDir)
  const { opened, keys } = await openDataDir({ ...options, now: now() })
  const { db } = opened
  const backups = createFolderBackupStore(dataDir.snapshots, { keys, log, freeBytes })
  const removals = await syncRevocations(opened, { dataDir, now: now() })
  await assignBackupOwners({ db, keys, log, backups })
  const state = await loadFleetState(db, now(), backups)
  await loadCoordinatorBackups({ state, dataDir, keys, log })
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

/** Opens the database and reads the keys, after activating a new signing key that is ready. */
const openDataDir = async (
  options: OpenDatabaseOptions & { readonly dataDir: DataDir },
): Promise<Pick<Context, 'keys'> & { readonly opened: OpenedDatabase }> => {
  const { dataDir } = options
  // Damaged keys must be reported before a migration changes the database.
  await readKeys(dataDir)
  const opened = await openDatabase(dataDir, options)
  await activateNextSigningKey(dataDir, ((await readSetting<number>(opened.db, 'epoch')) ?? 0) + 1)
  return { opened, keys: await readKeys(dataDir) }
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
