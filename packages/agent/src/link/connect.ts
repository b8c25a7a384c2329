import { setTimeout as wait } from 'node:timers/promises'
import { errorMessageOf } from '@drover/protocol'
import { lanInterfaceOf, presentEpochStatement } from '@drover/protocol/node'
import { isLaterTerm, SESSION_TIMEOUTS_MS } from '@drover/protocol/wire'
import { attemptConnection } from './connection-attempt.ts'
import { type CoordinatorSearch, createCoordinatorSearch } from './coordinator-search.ts'
import { type AgentSession, runSession } from './session.ts'
import type { HandshakeResult } from './handshake.ts'
import { type Link, LinkClosed, type LinkOptions, type LinkTimeouts } from './types.ts'
import { type AttemptOutcome, createUrlRotation } from './url-rotation.ts'

/** Estimates the coordinator's time without using the host's wall clock. */
type ServerClock = {
  /** Records the coordinator's time (Unix ms) at the given monotonic clock reading. */
  set: (serverTime: number, monotonicMs: number) => void
  /**
   * Returns the coordinator's time at a monotonic clock reading, in integer ms, or null before the first
   * `set`.
   */
  at: (monotonicMs: number) => number | null
}

export const createServerClock = (): ServerClock => {
  let lastSync: { serverTime: number; monotonicMs: number } | null = null
  return {
    set: (serverTime, monotonicMs) => {
      lastSync = { serverTime, monotonicMs }
    },
    at: (monotonicMs) =>
      lastSync === null
        ? null
        : Math.floor(lastSync.serverTime + Math.max(0, monotonicMs - lastSync.monotonicMs)),
  }
}

/** The default timeouts and intervals, as defined by the protocol. */
const DEFAULT_LINK_TIMEOUTS: LinkTimeouts = {
  connect: SESSION_TIMEOUTS_MS.connect,
  challenge: SESSION_TIMEOUTS_MS.challenge,
  accept: SESSION_TIMEOUTS_MS.accept,
  heartbeat: SESSION_TIMEOUTS_MS.heartbeat,
  overdue: 2_500,
  dead: SESSION_TIMEOUTS_MS.dead,
  stable: 60_000,
  search: 20_000,
  retry: null,
}

type ConnectionLoop = {
  options: LinkOptions
  times: LinkTimeouts
  clock: ServerClock
  stop: AbortController
  search: CoordinatorSearch
  session: AgentSession | null
}

/**
 * Stays connected to the coordinator for the life of the process. Every reconnect verifies the coordinator
 * again and never reuses the join token. Only the TLS pin and key from the join command are trusted, or
 * replacements signed by that key.
 */
export const connectToCoordinator = (options: LinkOptions): Link => {
  const times: LinkTimeouts = { ...DEFAULT_LINK_TIMEOUTS, ...options.times }
  const running: ConnectionLoop = {
    options,
    times,
    clock: createServerClock(),
    stop: new AbortController(),
    search: createCoordinatorSearch(options, { everyMs: times.search, urls: () => knownUrls(options) }),
    session: null,
  }
  const loop = keepConnected(running)
  return {
    send: async (t, body, sendOptions) => {
      if (running.session === null) throw new LinkClosed('no session')
      await running.session.send(t, body, sendOptions)
    },
    confirmEveryMs: () => running.session?.confirmEveryMs ?? null,
    heartbeat: async (fields) => {
      if (running.session === null) throw new LinkClosed('no session')
      await running.session.heartbeat(fields)
    },
    serverNow: () => running.clock.at(performance.now()),
    close: async () => {
      running.stop.abort()
      running.search.stop()
      await running.session?.bye()
      await loop
      options.onState({ kind: 'closed' })
    },
  }
}

const keepConnected = async (running: ConnectionLoop): Promise<void> => {
  const { options, times, search } = running
  const rotation = createUrlRotation(times.stable)
  while (!isStopped(running)) {
    const urls = await knownUrls(options)
    if (isStopped(running)) return
    const url = search.takeFound() ?? rotation.pick(urls)
    options.onState({ kind: 'connecting', url })
    const outcome = await tryOnce(running, url)
    if (isStopped(running)) return
    const defaultDelayMs = rotation.delayAfter(outcome, { url, count: urls.length })
    const retryInMs = times.retry === null ? defaultDelayMs : times.retry(defaultDelayMs)
    search.noteFailure(url, outcome.cause, retryInMs)
    options.onState({ kind: 'waiting', cause: outcome.cause, retryInMs })
    if (!isStopped(running))
      await wait(retryInMs, undefined, { signal: search.interrupted() }).catch(() => undefined)
  }
}

const isStopped = (running: ConnectionLoop): boolean => running.stop.signal.aborted

/** The URL that worked last comes first, then those that the coordinator announced, then the join command's. */
const knownUrls = async (options: LinkOptions): Promise<string[]> => {
  const last = options.store.takeover?.read().url
  const others = [...(await options.store.endpoints()), ...options.coordinator.urls]
  return [...new Set(last === undefined ? others : [last, ...others])]
}

const tryOnce = async (running: ConnectionLoop, url: string): Promise<AttemptOutcome> => {
  const { options, search, times } = running
  try {
    const result = await attemptConnection(options, { url, signal: search.interrupted(url) }, times)
    if (!result.ok) return { ...result, openMs: 0 }
    return isLaterTerm(options.store.takeover?.epoch() ?? 0, result.accept.epoch)
      ? await leaveOldCoordinator(running, url, result)
      : await runUntilClosed(running, url, result)
  } catch (error) {
    const detail = errorMessageOf(error)
    return { cause: { code: 'ended', close: 1006, detail }, retryAfterMs: 0, openMs: 0 }
  }
}

/**
 * Disconnects from a coordinator that has been replaced, without accepting anything from it. Then sends it
 * the signed proof of the takeover, so that the old coordinator stops.
 */
const leaveOldCoordinator = async (
  { options, times, search, stop }: ConnectionLoop,
  url: string,
  { socket }: HandshakeResult & { ok: true },
): Promise<AttemptOutcome> => {
  socket.terminate()
  const signed = options.store.takeover?.read().signed
  if (signed !== undefined && !stop.signal.aborted)
    await presentEpochStatement(new URL(url), signed, {
      proxies: options.coordinator.proxies?.() ?? null,
      signal: AbortSignal.any([search.interrupted(url), AbortSignal.timeout(times.connect)]),
    })
  const detail = `the coordinator at ${url} has been replaced by a recovered one`
  return { cause: { code: 'superseded', detail }, retryAfterMs: 0, openMs: 0 }
}

/**
 * Ends a session whose coordinator doesn't answer, if a standby has taken over. Otherwise the session stays
 * open until it times out, because reconnecting would add load to a slow coordinator or link.
 */
const leaveForStandby = async (
  { options, times, search, stop }: ConnectionLoop,
  current: string,
  { socket, accept }: HandshakeResult & { ok: true },
): Promise<void> => {
  const tryStandby = async (url: string): Promise<void> => {
    const result = await attemptConnection(options, { url, signal: AbortSignal.any([stop.signal]) }, times)
    if (!result.ok) return
    result.socket.terminate()
    if (socket.readyState !== socket.OPEN || result.accept.epoch <= accept.epoch) return
    search.noteFound(url)
    socket.terminate()
  }
  const { standbys = [] } = options.store.takeover?.read() ?? {}
  await Promise.all(standbys.filter((url) => url !== current).map(tryStandby))
}

const runUntilClosed = async (
  running: ConnectionLoop,
  url: string,
  result: HandshakeResult & { ok: true },
): Promise<AttemptOutcome> => {
  const { options, times, clock } = running
  const { nodeId, state, enrolment, endpoints, epoch, serverTime, digests } = result.accept
  clock.set(serverTime, result.acceptedAt)
  // Drop the connection if the enrolment record can't be saved. The next ACCEPT delivers the record again.
  await options.store.accepted({ nodeId, state, enrolment, endpoints, epoch }).catch((error: unknown) => {
    result.socket.terminate()
    throw error
  })
  running.search.stop()
  options.store.takeover?.update({
    url,
    lanInterface: lanInterfaceOf(url, options.coordinator.lanAddresses?.() ?? {}),
  })
  if (isStopped(running)) result.socket.close(1000)
  running.session = runSession(options, result, {
    times,
    onOverdue: () => void leaveForStandby(running, url, result).catch(() => undefined),
  })
  options.onState({ kind: 'open', url, nodeId, state, epoch, digests })
  const close = await running.session.ended
  const hasTimedOut = running.session.hasTimedOut()
  running.session = null
  return {
    hasTimedOut,
    cause: { code: 'ended', close, detail: 'session ended' },
    retryAfterMs: 0,
    openMs: performance.now() - result.acceptedAt,
  }
}
