import { EventEmitter } from 'node:events'
import { type Event, K3S_RELEASES_URL, type ProxySettings } from '@drover/protocol'
import { dial } from '@drover/protocol/node'
import { readAssets } from '../../system/assets.ts'
import { createMonotonicClock } from '../../system/clock.ts'
import { commit } from '../../fleet/commit.ts'
import type { Context } from '../../fleet/context.ts'
import { assignBackupOwners } from '../../backups/snapshots/assign-owners.ts'
import { createFolderBackupStore, withDefaultClusterUid } from '../../backups/snapshots/folder-store.ts'
import { loadCoordinatorBackups } from '../../backups/archives/coordinator-backups.ts'
import { createUploadTracker } from '../../fleet/backup-store.ts'
import { readFilesystemOf } from '../../system/filesystems.ts'
import { freeDiskBytes } from '../../system/free-space.ts'
import { type DataDir, readKeyEncryptionKey, readKeys, readSettings } from '../../system/data-dir.ts'
import { asRemovedHost } from '../../hosts/enrolment/remove-host.ts'
import type { Hub } from '../../fleet/hub/index.ts'
import { createRelay } from '../../fleet/hub/relay.ts'
import type { Log } from '../../system/log.ts'
import { createReconcileLoop, type ReconcileLoop } from '../../clusters/reconciler/reconcile-loop.ts'
import { channelServerUrlOf, createReleaseChannels } from '../../system/releases/release-channels.ts'
import { createReleaseChecksums } from '../../system/releases/release-checksums.ts'
import { loadRecoveryState } from '../../failover/takeover/take-over.ts'
import { createSpecThread } from '../../fleet/spec-thread.ts'
import { type LockOptions, openDatabase } from './open-database.ts'
import type { Publisher } from '../../failover/shared-files/publisher.ts'
import { loadCoordinators, type Machine, withStandbys } from '../../failover/standby/known-coordinators.ts'
import { openSharing } from '../../failover/standby/open-sharing.ts'
import { readDatabaseUrl } from '../../store/database-url.ts'
import type { OpenedDatabase } from '../../store/db.ts'
import { openRevocations, type Revocations } from '../../fleet/revocations.ts'
import { readRevokedIds, reapplyRevocations } from '../../store/auth/revocations.ts'
import { incrementEpoch, readSetting } from '../../store/settings.ts'
import type { OpenDatabaseOptions } from '../../store/sqlite/open.ts'
import { activateNextSigningKey } from '../../system/next-signing-key.ts'
import { createLock } from '../../system/lock.ts'
import { loadFleetState } from './load-state.ts'
import { reapplyRemovals } from './reapply-removals.ts'
import { patchReleasesOf } from '../../hosts/releases/patch-releases.ts'
import { digestOf } from '../../automation/rollouts/specs/params.ts'
import { upgradeSpecDigests } from '../../store/upgrade-spec-digests.ts'
import { endLegacyShutdowns } from './end-legacy-shutdowns.ts'
import { legacyHandOversOf } from '../../automation/rollouts/specs/pending-hand-overs.ts'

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
  /** On PostgreSQL: how to wait for the lock. Without it, the start fails if another coordinator is active. */
  readonly lock?: LockOptions
  /** Called once this coordinator has the lock, before it changes its data directory. */
  readonly onLocked?: () => Promise<void>
}

/** A context with the handles that its owner needs to set the hub once and to shut everything down. */
export type OpenedContext = {
  readonly context: Context
  readonly loop: ReconcileLoop
  readonly opened: OpenedDatabase
  readonly setHub: (hub: Hub) => void
  /** Null on SQLite. */
  readonly sharing: { readonly machine: Machine; readonly publisher: Publisher } | null
}

/**
 * Opens the database, increments the coordinator's start counter (epoch) and loads the state. It doesn't
 * start listening or planning.
 */
export const createContext = async (options: StartOptions): Promise<OpenedContext> => {
  const { dataDir, log, wallTime = options.now ?? Date.now } = options
  const isShared = readDatabaseUrl(dataDir) !== undefined
  // Damaged settings and keys must be reported before a migration changes the database.
  readSettings(dataDir)
  if (isShared) readKeyEncryptionKey(dataDir)
  else await readKeys(dataDir)
  const opened = await openDatabase(dataDir, { lock: {}, ...options, now: (options.now ?? wallTime)() })
  try {
    await options.onLocked?.()
    const publisher = isShared ? await openSharing(opened.db, dataDir, log) : null
    return await loadContext({ ...options, wallTime }, { opened, publisher })
  } catch (error) {
    await opened.close()
    throw error
  }
}

const loadContext = async (
  options: StartOptions & Pick<Context, 'wallTime'>,
  { opened, publisher }: { readonly opened: OpenedDatabase; readonly publisher: Publisher | null },
): Promise<OpenedContext> => {
  const { dataDir, log, version, wallTime, proxies, addresses = [], freeBytes = freeDiskBytes } = options
  const { now = createMonotonicClock({ wallTime }), hostWaitTimeoutMs = 8_000 } = options
  const { db } = opened
  const settings = readSettings(dataDir)
  const machine: Machine = { settings, version, addresses }
  if (publisher === null) await activateNextSigningKey(dataDir, ((await readSetting(db, 'epoch')) ?? 0) + 1)
  const keys = await readKeys(dataDir)
  const epoch = await incrementEpoch(db)
  const shareFiles: Context['shareFiles'] = async (paths) =>
    publisher?.publish(paths).catch((error: unknown) => log.warn({ error }, "a file can't be shared yet"))
  const backups = createFolderBackupStore(dataDir.snapshots, { keys, log, freeBytes, shareFiles })
  const removals = await syncRevocations(opened, { dataDir, now: now() })
  await assignBackupOwners({ db, keys, log, backups })
  await upgradeSpecDigests(db, digestOf)
  const state = await loadFleetState(db, now(), backups)
  await loadCoordinatorBackups({ state, dataDir, keys, log })
  const events = createEventBus()
  patchReleasesOf(state).removals = removals
  await loadRecoveryState({ db, state, removals, now, log, ...events })
  if (publisher !== null) await loadCoordinators({ db, state, removals, now, ...events }, machine)
  await commit({ db, state, removals, ...events }, { targets: legacyHandOversOf(state) })
  await endLegacyShutdowns({ db, state, removals, now, ...events })
  const hubRef: { hub: Hub | null } = { hub: null }
  // The reconciler's timer starts here, so anything slow or likely to fail must come before this line.
  const loop = createReconcileLoop(() => context)
  const context: Context = {
    db,
    dataDir,
    log,
    version,
    ...withStandbys(machine, state),
    keys,
    now,
    wallTime,
    hostWaitTimeoutMs,
    dial,
    ...events,
    emitEvent: (event) => commit(context, { events: [event] }),
    state,
    removals,
    backups: withDefaultClusterUid(backups, state),
    shareFiles,
    freeBytes,
    filesystemOf: readFilesystemOf,
    epoch,
    startedAt: now(),
    proxies,
    assets: readAssets(options.assetsFolder),
    releases: createReleaseChecksums({ base: settings.releaseBase ?? K3S_RELEASES_URL, proxies }),
    channels: createReleaseChannels({ base: channelServerUrlOf(settings), proxies }),
    specThread: createSpecThread(),
    pendingQueries: new Map(),
    relay: createRelay(now),
    uploads: createUploadTracker(),
    withLock: createLock(),
    wake: loop.wake,
    hub: () => {
      if (hubRef.hub === null) throw new Error('the hub is not up yet')
      return hubRef.hub
    },
  }
  const sharing = publisher && { machine, publisher }
  return { context, loop, opened, sharing, setHub: (hub) => void (hubRef.hub = hub) }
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
  await reapplyRemovals(db, removals)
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
