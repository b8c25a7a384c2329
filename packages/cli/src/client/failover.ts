import type { IncomingMessage } from 'node:http'
import type { TLSSocket } from 'node:tls'
import { isDeepStrictEqual } from 'node:util'
import { COORDINATORS_HEADER, REPLACED_BY_HEADER, STANDBY_HEADER } from '@drover/protocol/wire'
import { CliError, OutageError } from '../cli-error.ts'
import { LOCAL_NETWORK_ADVICE, withLocalNetworkAdvice } from '../local-network.ts'
import { connectPinned, connectTls, UnreachableError } from './connect.ts'
import type { IdleConnection } from './idle-connection.ts'
import { type Profile, ProfileSchema } from './profile.ts'

/**
 * `sleep` waits before a retry, and `err` prints a notice about the wait. The others save the profile after
 * the coordinator's TLS key or the coordinators' URLs have changed.
 */
export type FailoverHooks = {
  readonly err: (text: string) => void
  readonly sleep: (ms: number) => Promise<void>
  /** Shared by the clients of one command. Without it, each request has its own connection. */
  readonly idle?: IdleConnection
  readonly onPinChange?: (profile: Profile) => void
  readonly onUrlsChange?: (profile: Profile) => void
  /**
   * Called if the coordinator reports that it was replaced. Resolves with the profile of the new one, or
   * null.
   */
  readonly onReplaced?: (profile: Profile, urls: readonly string[]) => Promise<Profile | null>
}

/**
 * A request, and when it may be repeated. With `if-unread`, it is repeated only if no active coordinator can
 * have received it.
 */
export type Exchange<T> = {
  readonly repeats: 'always' | 'if-unread' | 'never'
  readonly send: (socket: TLSSocket, profile: Profile) => Promise<IncomingMessage>
  readonly read: (profile: Profile, response: IncomingMessage) => Promise<T>
}

export type Failover = {
  readonly hasStandbys: () => boolean
  readonly exchange: <T>(exchange: Exchange<T>) => Promise<T>
}

type Session = { profile: Profile; readonly hooks: FailoverHooks }
type FailedAttempt = { readonly error: CliError; readonly isStandby: boolean }
type Outcome<T> = { readonly value: T } | FailedAttempt

const MAX_URLS = 17
const PAUSE_MS = 250
/** With other addresses to try, a frozen coordinator mustn't hold a command up for long. */
const CONNECT_TIMEOUT_MS = { alone: 30_000, first: 3_000, later: 8_000 } as const
/**
 * How long to wait for a standby to take over. `standby` applies if a standby has answered, and `unreachable`
 * if no coordinator has.
 */
const PATIENCE_MS = { standby: 45_000, unreachable: 5_000 } as const
const NOTICE_AFTER_MS = 2_000
const PROBE_INTERVAL_MS = 5_000
const MAX_PROBE_FAILURES = 2

const urlsOf = ({ url, urls = [] }: Profile): readonly string[] => [...new Set([...urls, url])]

const listedUrls = ({ headers }: IncomingMessage, header = COORDINATORS_HEADER): readonly string[] =>
  String(headers[header] ?? '')
    .split(' ')
    .filter((url) => ProfileSchema.shape.url.safeParse(url).success && URL.canParse(url))

/** Saves the coordinator URLs that a response lists. The URL that answered is stored first. */
const rememberUrls = (session: Session, url: string, response: IncomingMessage): void => {
  // An error may come from a load balancer, which lists no coordinators.
  if ((response.statusCode ?? 500) >= 300) return
  const { urls: before, ...rest } = session.profile
  const listed = listedUrls(response)
  const urls = listed.length === 0 ? undefined : [...new Set([url, ...listed])].slice(0, MAX_URLS)
  if (isDeepStrictEqual(urls, before)) return
  session.profile = urls === undefined ? { ...rest, url } : { ...rest, urls }
  session.hooks.onUrlsChange?.(session.profile)
}

/** Ends a connection whose coordinator has frozen. A response may take long, but a TLS handshake never does. */
const closeIfFrozen = (socket: TLSSocket, target: Profile): void => {
  let failures = 0
  const probe = async (): Promise<void> => {
    const other = await connectTls(target, PROBE_INTERVAL_MS).catch(() => null)
    other?.destroy()
    failures = other === null ? failures + 1 : 0
    if (failures === MAX_PROBE_FAILURES) socket.destroy(new Error('it has stopped responding'))
  }
  const timer = setInterval(() => void probe(), PROBE_INTERVAL_MS).unref()
  socket.once('close', () => clearInterval(timer))
}

const connectTo = async (session: Session, url: string, timeoutMs: number): Promise<TLSSocket> => {
  const target = { ...session.profile, url }
  const { socket, currentProfile } = await connectPinned(target, timeoutMs)
  if (currentProfile !== target) {
    session.profile = { ...currentProfile, url: session.profile.url }
    session.hooks.onPinChange?.(session.profile)
  }
  if (session.profile.urls !== undefined) closeIfFrozen(socket, target)
  return socket
}

const standbyMiss = (session: Session, url: string, response: IncomingMessage): FailedAttempt => {
  response.destroy()
  const urls = [...new Set([...urlsOf(session.profile), ...listedUrls(response)])].slice(0, 2 * MAX_URLS)
  session.profile = { ...session.profile, urls }
  const reason =
    response.headers[STANDBY_HEADER] === 'no-database' ? "can't reach PostgreSQL" : 'is a standby'
  const remedy = 'Run the command again.'
  return { error: new OutageError(1, `the coordinator at ${url} ${reason}`, { remedy }), isStandby: true }
}

const interruptedRequestError = ({ message }: CliError): CliError =>
  new OutageError(1, message, {
    remedy:
      'It may have received the request. A standby takes over within seconds: check with drover status, and run the command again if needed.',
  })

/**
 * Switches the session to the successor of a replaced coordinator. Resolves with false if the session keeps
 * its coordinator.
 */
const leaveIfReplaced = async (
  session: Session,
  url: string,
  response: IncomingMessage,
): Promise<boolean> => {
  if (response.headers[REPLACED_BY_HEADER] === undefined) return false
  const urls = listedUrls(response, REPLACED_BY_HEADER)
  const successor = (await session.hooks.onReplaced?.({ ...session.profile, url }, urls)) ?? null
  if (successor === null || successor.url === url) return false
  response.destroy()
  session.profile = successor
  return true
}

const replacedMiss = (url: string): FailedAttempt => ({
  error: new OutageError(1, `the coordinator at ${url} has been replaced`, {
    remedy: 'Run the command again.',
  }),
  isStandby: true,
})

/** Returns null without an idle connection, or if it turns out to be closed. */
const sendOnIdle = async <T>(session: Session, url: string, { repeats, send }: Exchange<T>) => {
  const target = { ...session.profile, url }
  const socket = repeats === 'always' ? session.hooks.idle?.take(target) : undefined
  return socket === undefined ? null : send(socket, target).catch(() => null)
}

const tryUrl = async <T>(
  session: Session,
  { url, timeoutMs }: { readonly url: string; readonly timeoutMs: number },
  exchange: Exchange<T>,
): Promise<Outcome<T>> => {
  const { repeats, send, read } = exchange
  let isSent = false
  try {
    let response = await sendOnIdle(session, url, exchange)
    if (response === null) {
      const socket = await connectTo(session, url, timeoutMs)
      isSent = true
      response = await send(socket, { ...session.profile, url })
    }
    if (response.headers[STANDBY_HEADER] !== undefined) return standbyMiss(session, url, response)
    if (await leaveIfReplaced(session, url, response)) return replacedMiss(url)
    rememberUrls(session, url, response)
    return { value: await read({ ...session.profile, url }, response) }
  } catch (error) {
    if (!(error instanceof CliError) || session.profile.urls === undefined) throw error
    if (isSent && repeats !== 'always') throw interruptedRequestError(error)
    return { error, isStandby: false }
  }
}

/** Tries each URL once, including new URLs from a standby's response. */
const tryAll = async <T>(
  session: Session,
  exchange: Exchange<T>,
  timeoutMs: number,
): Promise<{ readonly value: T } | { readonly misses: readonly FailedAttempt[] }> => {
  const misses = new Map<string, FailedAttempt>()
  for (;;) {
    const url = urlsOf(session.profile).find((one) => !misses.has(one))
    if (url === undefined) return { misses: [...misses.values()] }
    const limit = session.profile.urls === undefined ? CONNECT_TIMEOUT_MS.alone : timeoutMs
    const outcome = await tryUrl(session, { url, timeoutMs: limit }, exchange)
    if ('value' in outcome) return outcome
    if (outcome.isStandby && exchange.repeats === 'never') throw outcome.error
    misses.set(url, outcome)
  }
}

const exchangeWithActive = async <T>(session: Session, exchange: Exchange<T>): Promise<T> => {
  let hasNoticed = false
  for (let spentMs = 0; ; spentMs += PAUSE_MS) {
    const began = performance.now()
    const outcome = await tryAll(session, exchange, CONNECT_TIMEOUT_MS[spentMs === 0 ? 'first' : 'later'])
    if ('value' in outcome) return outcome.value
    spentMs += performance.now() - began
    const { misses } = outcome
    if (spentMs > PATIENCE_MS[misses.some(({ isStandby }) => isStandby) ? 'standby' : 'unreachable'])
      throw new UnreachableError(
        1,
        `no coordinator is active: ${misses.map(({ error }) => error.message).join('; ')}`,
        {
          remedy: withLocalNetworkAdvice(
            misses.some(({ error }) => error.remedy.includes(LOCAL_NETWORK_ADVICE)),
            "Check that PostgreSQL is up, and see the coordinators' logs: journalctl -u drover-coordinator",
          ),
        },
      )
    if (!hasNoticed && spentMs > NOTICE_AFTER_MS) {
      session.hooks.err('waiting for a coordinator to take over\n')
      hasNoticed = true
    }
    await session.hooks.sleep(PAUSE_MS)
  }
}

/**
 * Sends requests to the active coordinator. Until a response lists other coordinators, each request is tried
 * once, at the profile's URL.
 */
export const createFailover = (profile: Profile, hooks: FailoverHooks): Failover => {
  const session: Session = { profile, hooks }
  return {
    hasStandbys: () => session.profile.urls !== undefined,
    exchange: (exchange) => exchangeWithActive(session, exchange),
  }
}
