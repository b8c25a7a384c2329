import type { Event, Proxies, Time } from '@drover/protocol'
import type { Dial } from '@drover/protocol/node'
import type { Assets } from './assets.ts'
import type { Hub } from './hub/hub.ts'
import type { Home, Keys, Settings } from './home.ts'
import type { Questions } from './intake/questions.ts'
import type { Log } from './log.ts'
import type { ReleaseChannels } from './loop/release-channels.ts'
import type { ReleaseSums } from './loop/release-sums.ts'
import type { SpecThread } from './loop/spec-thread.ts'
import type { CopyStore } from './copies/copy-store.ts'
import type { Uploads } from './copies/uploads.ts'
import type { CoordinatorPlace } from './core/planner/settle/settle-input.ts'
import type { Removals } from './removals.ts'
import type { Db } from './store/db.ts'
import type { NewEvent } from './store/events.ts'
import type { Turn } from './turn.ts'
import type { World } from './world/world.ts'

/** What the parts of a running coordinator share; built once by the composition root. */
export type Context = {
  readonly db: Db
  readonly world: World
  readonly removals: Removals
  readonly keys: Keys
  readonly home: Home
  readonly settings: Settings
  readonly epoch: number
  readonly startedAt: Time
  /** On the way to the Internet. */
  readonly proxies: Proxies | undefined
  readonly questions: Questions
  /** Where copies of snapshots go. */
  readonly copies: CopyStore
  readonly uploads: Uploads
  /** How many bytes the disk of a path has left. */
  readonly freeBytes: (path: string) => Promise<number>
  readonly version: string
  readonly assets: Assets
  /** The lists of sums of k3s releases, upstream's or those of the mirror that the settings name. */
  readonly releases: ReleaseSums
  /** Who says which release `stable` or `v1.36` is now. */
  readonly channels: ReleaseChannels
  readonly specThread: SpecThread
  readonly log: Log
  /** Where this coordinator is, so that no firewall shuts it off and it may bear witness. */
  readonly place: CoordinatorPlace
  readonly dial: Dial
  /** How long, in ms, a person who asks for a forecast waits at most for hosts to answer or to become quiet. */
  readonly patienceMs: number
  /**
   * Milliseconds since 1970 as the start knew them, counted on by a clock that only goes forward: everything
   * that has an age, or waits, goes by it.
   */
  readonly now: () => Time
  /** Milliseconds since 1970 as this machine has them: for what is good until a time of day. */
  readonly wallTime: () => Time
  /** The sessions with hosts; set once when the server is up. */
  readonly hub: () => Hub
  /** Everything that changes the world runs in a turn: read, decide, commit, patch, and only then the next. */
  readonly turn: Turn
  /** Says that something about a cluster changed (null: about every one): a plan follows soon. */
  readonly wake: (cluster: string | null) => void
  /** Commits an event that nothing else is changed with. */
  readonly tell: (event: NewEvent) => Promise<void>
  /** Tells whoever listens of an event that is stored; `commit` does so. */
  readonly announce: (event: Event) => void
  /** Calls back for each new event until the returned function is called. */
  readonly listen: (listener: (event: Event) => void) => () => void
}
