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

/** What a start takes: where it lives, what ships beside it, its version and log; `onCommit` is for tests. */
export type StartOptions = Omit<OpenOptions, 'now'> & {
  readonly home: Home
  readonly assetsFolder: string
  readonly version: string
  readonly log: Log
  /** See Context; counted on from the start's `wallTime`. */
  readonly now?: () => number
  /** See Context; `now` where only that is given, else this machine's. */
  readonly wallTime?: () => number
  /** Addresses of this machine; none where it is not known. */
  readonly addresses?: readonly string[]
  /** See Context; a folder of its home. */
  readonly copies?: CopyStore
  /** See Context; what the file system says. */
  readonly freeBytes?: Context['freeBytes']
  /** On the way to releases of k3s; none. */
  readonly proxies?: Proxies
  /** See Context; 8 s. */
  readonly patienceMs?: number
}

/** A context with what its owner does with it: the hub is set once, and all is closed at the end. */
export type OpenedContext = {
  readonly context: Context
  readonly loop: Loop
  readonly opened: Opened
  readonly setHub: (hub: Hub) => void
}

/** Opens the database, reads the world and raises the epoch; nothing listens and nothing is planned yet. */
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
  // Its clock ticks from here on: what takes long, or fails, comes before it.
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

/** The database and the list beside it know the same removals from here on, whichever of them is older. */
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
