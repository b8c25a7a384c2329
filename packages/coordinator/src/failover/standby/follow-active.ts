// What a standby does while it waits for the lock, on a connection of its own: it copies the shared files, and
// reports that it is there.
import { setTimeout as wait } from 'node:timers/promises'
import { createFollower, type Follower } from '../shared-files/follower.ts'
import { checkKek, syncSmallFiles, WrongKekError } from '../shared-files/small-files.ts'
import {
  type KnownCoordinator,
  lastActiveOf,
  urlsOf,
  withStates,
} from '../../fleet/leadership/coordinators.ts'
import type { Db } from '../../store/db.ts'
import { connectAsStandby, readCoordinators, writeCoordinator } from '../../store/postgres/coordinators.ts'
import { type DataDir, readKeyEncryptionKey } from '../../system/data-dir.ts'
import type { Log } from '../../system/log.ts'
import { certifyUrls, coordinatorIdOf, detailsOf, type Machine } from './known-coordinators.ts'

export type FollowOptions = Machine & {
  readonly url: string
  readonly dataDir: DataDir
  readonly log: Log
  readonly signal: AbortSignal
  /** Called every second, after the keys were brought up to date. */
  readonly onPoll: (coordinators: readonly KnownCoordinator[]) => Promise<void>
}

const POLL_MS = 1_000

const repeat = async (signal: AbortSignal, work: () => Promise<void>): Promise<void> => {
  while (!signal.aborted) {
    await work()
    await wait(POLL_MS, null, { signal }).catch(() => undefined)
  }
}

const createReporter = (db: Db, follower: Follower, options: FollowOptions): (() => Promise<void>) => {
  const { dataDir, settings, log } = options
  let isCertified: boolean = false
  let logged: string | null = null
  const syncKeys = async (): Promise<void> => {
    await syncSmallFiles(db, dataDir, 'standby')
    if (isCertified || (await checkKek(db, readKeyEncryptionKey(dataDir))) === 'none') return
    await certifyUrls(dataDir, urlsOf([{ urls: settings.advertise }, ...(await readCoordinators(db))]))
    isCertified = true
  }
  return async () => {
    const failure = await syncKeys().catch((error: Error) => error)
    if (failure instanceof WrongKekError) throw failure
    const files = follower.status()
    const problem = failure?.message ?? files.problem
    await writeCoordinator(db, coordinatorIdOf(settings), { ...detailsOf(options, false), ...files, problem })
    if (problem !== null && problem !== logged) log.warn({}, `can't copy a shared file: ${problem}`)
    logged = problem
    const rows = await readCoordinators(db)
    await options.onPoll(withStates(rows, lastActiveOf(rows)?.id))
  }
}

const followOnce = async (options: FollowOptions): Promise<void> => {
  const { db, lost, close } = await connectAsStandby(options.url)
  const failed = new AbortController()
  const signal = AbortSignal.any([options.signal, lost, failed.signal])
  // Closing also ends a query that gets no answer, which would delay the takeover.
  signal.addEventListener('abort', () => void close())
  const follower = createFollower(db, options.dataDir.root)
  const jobs = [createReporter(db, follower, options), () => follower.catchUp(signal)]
  await Promise.all(jobs.map((job) => repeat(signal, job).catch((error: unknown) => failed.abort(error))))
  await close()
  if (!lost.aborted) failed.signal.throwIfAborted()
}

/** Runs until the signal is aborted, and reconnects as needed. It rejects only for a wrong key-encryption key. */
export const followActive = (options: FollowOptions): Promise<void> => {
  let logged = ''
  return repeat(options.signal, () =>
    followOnce(options).catch((error: Error) => {
      if (error instanceof WrongKekError) throw error
      if (!options.signal.aborted && error.message !== logged)
        options.log.warn({}, `the shared files aren't being copied: ${error.message}`)
      logged = error.message
    }),
  )
}
