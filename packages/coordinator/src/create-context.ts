import { EventEmitter } from 'node:events'
import { type Event, type Proxies, RELEASES } from '@drover/protocol'
import { dial } from '@drover/protocol/node'
import { readAssets } from './assets.ts'
import { createSteadyClock } from './clock.ts'
import { commit } from './commit.ts'
import type { Context } from './context.ts'
import { assignCopies } from './copies/assign-copies.ts'
import { byClusterName } from './copies/by-cluster-name.ts'
import type { CopyStore } from './copies/copy-store.ts'
import { createFolderStore } from './copies/folder-store.ts'
import { createUploads } from './copies/uploads.ts'
import { freeOn } from './free-space.ts'
import { type Home, readKeys, readSettings } from './home.ts'
import { gone } from './enrol/gone.ts'
import type { Hub } from './hub/index.ts'
import type { Log } from './log.ts'
import { createLoop, type Loop } from './loop/loop.ts'
import { channelBaseOf, createReleaseChannels } from './loop/release-channels.ts'
import { createReleaseSums } from './loop/release-sums.ts'
import { loadRestore } from './loop/restore-hold.ts'
import { createSpecThread } from './loop/spec-thread.ts'
import { openDatabase } from './open-database.ts'
import { openRemovals, type Removals } from './removals.ts'
import { readRemoved, removeAgain } from './store/removed.ts'
import { raiseEpoch } from './store/settings.ts'
import type { Opened, OpenOptions } from './store/sqlite/open.ts'
import { createTurn } from './turn.ts'
import { loadWorld } from './world/load.ts'

/** Options for starting a coordinator. `onCommit` is for tests. */
export type StartOptions = Omit<OpenOptions, 'now'> & {
  readonly home: Home
  readonly assetsFolder: string
  readonly version: string
  readonly log: Log
  /** See Context. Defaults to a monotonic clock anchored to `wallTime` at startup. */
  readonly now?: () => number
  /** See Context. Defaults to `now` if given, otherwise to the system clock. */
  readonly wallTime?: () => number
  /** This machine's IP addresses. Empty if unknown. */
  readonly addresses?: readonly string[]
  /** See Context. Defaults to a folder in the data directory. */
  readonly copies?: CopyStore
  /** See Context. Defaults to querying the file system. */
  readonly freeBytes?: Context['freeBytes']
  /** HTTP proxies for fetching k3s releases. Defaults to none. */
  readonly proxies?: Proxies
  /** See Context. Defaults to 8 s. */
  readonly patienceMs?: number
}

/** A context with the handles that its owner needs to set the hub once and to shut everything down. */
export type OpenedContext = {
  readonly context: Context
  readonly loop: Loop
  readonly opened: Opened
  readonly setHub: (hub: Hub) => void
}

/** Opens the database, loads the state and increments the epoch. It doesn't start listening or planning. */
export const createContext = async (options: StartOptions): Promise<OpenedContext> => {
  const {
    home,
    log,
    version,
    wallTime = options.now ?? Date.now,
    now = createSteadyClock({ wallTime }),
    patienceMs = 8_000,
    proxies,
    addresses = [],
    freeBytes = freeOn,
    copies = createFolderStore(home.snapshots, freeBytes),
  } = options
  const settings = readSettings(home)
  const keys = await readKeys(home)
  const opened = await openDatabase(home, { ...options, now: now() })
  const { db } = opened
  const removals = await holdRemovals(opened, { home, now: now() })
  await assignCopies({ db, keys, log, copies })
  const world = await loadWorld(db, now(), copies)
  const epoch = await raiseEpoch(db)
  const events = announcing()
  await loadRestore({ db, world, removals, now, log, ...events })
  const held: { hub: Hub | null } = { hub: null }
  // The reconciler's timer starts here, so anything slow or likely to fail must come before this line.
  const loop = createLoop(() => context)
  const context: Context = {
    db,
    home,
    log,
    version,
    settings,
    keys,
    now,
    wallTime,
    patienceMs,
    dial,
    place: { addresses, port: settings.listen.port },
    ...events,
    tell: (event) => commit(context, { events: [event] }),
    world,
    removals,
    copies: byClusterName(copies, world),
    freeBytes,
    epoch,
    startedAt: now(),
    proxies,
    assets: readAssets(options.assetsFolder),
    releases: createReleaseSums({ base: settings.releaseBase ?? RELEASES, now, proxies }),
    channels: createReleaseChannels({ base: channelBaseOf(settings), now, proxies }),
    specThread: createSpecThread(),
    questions: new Map(),
    uploads: createUploads(),
    turn: createTurn(),
    wake: loop.wake,
    hub: () => {
      if (held.hub === null) throw new Error('the hub is not up yet')
      return held.hub
    },
  }
  return { context, loop, opened, setHub: (hub) => void (held.hub = hub) }
}

/**
 * Merges the revocations in the database and in the revocation file in both directions, because either may be
 * older.
 */
const holdRemovals = async (
  { db }: Opened,
  { home, now }: { readonly home: Home; readonly now: number },
): Promise<Removals> => {
  const removals = openRemovals(home)
  await removeAgain(db, { ids: removals.all(), now, gone })
  removals.add(await readRemoved(db))
  return removals
}

const announcing = (): Pick<Context, 'announce' | 'listen'> => {
  const bus = new EventEmitter<{ event: [Event] }>()
  bus.setMaxListeners(0)
  return {
    announce: (event) => void bus.emit('event', event),
    listen: (listener) => {
      bus.on('event', listener)
      return () => void bus.off('event', listener)
    },
  }
}
