import { setTimeout as wait } from 'node:timers/promises'
import { type RunningCoordinator, start } from '../start.ts'
import type { StartOptions } from './create-context.ts'
import type { WaitReason } from '../../store/postgres/open.ts'
import { readKeys, readSettings } from '../../system/data-dir.ts'
import { followActive } from '../../failover/standby/follow-active.ts'
import { listenAsStandby, type StandbyStatus } from '../../failover/standby/listener.ts'
import type { Api } from '../../api/types.ts'

/** `onLost` must end the process: the state in memory may no longer be that of the database. */
type Options = StartOptions & { readonly url: string; readonly onLost: (error: Error) => void }

/** A connection that is still being opened writes nothing, so the takeover needn't wait for it. */
const MAX_STOP_WAIT_MS = 1_500

/** Starts a coordinator on PostgreSQL. It is a standby until it has the lock, however long that takes. */
export const startAfterStandby = async ({
  url,
  onLost,
  ...options
}: Options): Promise<RunningCoordinator> => {
  const { dataDir, log, version, addresses = [] } = options
  const settings = readSettings(dataDir)
  const status: StandbyStatus = { version, phase: 'starting', coordinators: [] }
  // A missing or damaged key is reported later, unless the database has a copy of that key.
  const readUsableKeys = () => readKeys(dataDir).catch(() => null)
  const keys = await readUsableKeys()
  let listener = keys && (await listenAsStandby(settings.listen, keys, status))
  const stopFollowing = new AbortController()
  const stopWaiting = new AbortController()
  let following: Promise<void> | null = null
  const onPoll = async (coordinators: StandbyStatus['coordinators']): Promise<void> => {
    status.coordinators = coordinators
    const current = await readUsableKeys()
    if (current === null || stopFollowing.signal.aborted) return
    listener ??= await listenAsStandby(settings.listen, current, status)
    listener.useKeys(current)
  }
  const onWaiting = ({ kind, message }: WaitReason): void => {
    status.phase = kind === 'standby' ? 'standby' : 'no-database'
    if (kind !== 'standby') return log.warn({}, `waiting for the database: ${message}`)
    log.info({}, `coordinator ${version} is a standby: ${message}`)
    const machine = { url, dataDir, log, settings, version, addresses }
    following ??= followActive({ ...machine, signal: stopFollowing.signal, onPoll }).catch((error: unknown) =>
      stopWaiting.abort(error),
    )
  }
  const onLocked = async (): Promise<void> => {
    status.phase = 'taking-over'
    stopFollowing.abort()
    await Promise.race([following, wait(MAX_STOP_WAIT_MS, null, { ref: false })])
  }
  const lock = {
    onWaiting,
    onLost,
    onWarning: (text: string) => log.warn({}, text),
    signal: stopWaiting.signal,
  }
  const listen = (app: Api): Promise<unknown> => {
    listener?.close()
    return app.listen({ ...settings.listen })
  }
  try {
    return await start({ ...options, lock, onLocked, listen })
  } catch (error) {
    stopFollowing.abort()
    listener?.close()
    throw error
  }
}
