import { CLOSE, SESSION_TIMES } from '@drover/protocol/wire'
import { askSuccession, type Entry, openEnrolment, type VerifyKey } from '@drover/protocol/node'
import { openPinnedSocket } from './pinned-socket.ts'
import { shakeHands, type HandshakeResult } from './handshake.ts'
import type { LinkMessages, LinkOptions, LinkTimes } from './types.ts'

type To = { url: string; signal: AbortSignal }

const failed = (cause: (HandshakeResult & { ok: false })['cause']): HandshakeResult => ({
  ok: false,
  cause,
  retryAfterMs: 0,
})

/**
 * Makes one connection attempt to one URL, from TCP connect to ACCEPT. Retries once if the coordinator has
 * rotated its keys and proves that it is the same coordinator.
 */
export const attempt = async <M extends LinkMessages>(
  options: LinkOptions<M>,
  to: To,
  times: LinkTimes,
): Promise<HandshakeResult> => {
  const first = await tryOnce(options, to, times)
  return isStranger(first) && (await hasNewKeys(options, to)) ? tryOnce(options, to, times) : first
}

const tryOnce = async <M extends LinkMessages>(
  options: LinkOptions<M>,
  to: To,
  times: LinkTimes,
): Promise<HandshakeResult> => {
  const { coordinator, keys, store, says } = options
  const entry = await store.entry()
  if (entry === null) return failed({ code: 'not-enrolled' })
  const url = URL.parse(to.url)
  if (url?.protocol !== 'https:') return failed({ code: 'unreachable', detail: "isn't an https URL" })
  const facts = await says.hello()
  const pinned = await openPinnedSocket({
    url,
    pin: coordinator.pin,
    timeoutMs: times.connect,
    signal: to.signal,
    proxies: coordinator.proxies?.() ?? null,
  })
  if (!pinned.ok) return failed({ code: pinned.code, detail: pinned.detail })
  return shakeHands({
    tls: pinned.socket,
    url,
    coordinator,
    keys,
    entry: entryFor(entry, coordinator.key),
    facts,
    times,
    signal: to.signal,
  })
}

/**
 * Drops an enrolment record signed by an earlier coordinator key, because it no longer proves anything. The
 * coordinator then signs a new one.
 */
const entryFor = (entry: Entry, key: VerifyKey): Entry =>
  entry.mode === 'resume' && entry.enrolment !== null && openEnrolment(entry.enrolment, key) === null
    ? { mode: 'resume', enrolment: null }
    : entry

/** True if the peer responded but doesn't match the coordinator identity known to this host. */
const isStranger = (result: HandshakeResult): boolean => {
  if (result.ok) return false
  const { cause } = result
  return (
    cause.code === 'pin-mismatch' ||
    cause.code === 'coordinator-key-mismatch' ||
    (cause.code === 'ended' && cause.close === CLOSE.refused)
  )
}

/**
 * Fetches the coordinator's signed key succession, in case it rotated its keys while this host was offline.
 * Returns true if the known keys changed.
 */
const hasNewKeys = async <M extends LinkMessages>(
  { coordinator, times }: LinkOptions<M>,
  to: To,
): Promise<boolean> => {
  const url = URL.parse(to.url)
  if (coordinator.heard === undefined || url === null) return false
  const late = AbortSignal.timeout(times?.connect ?? SESSION_TIMES.connect)
  const proxies = coordinator.proxies?.() ?? null
  return coordinator.heard(await askSuccession(url, { proxies, signal: AbortSignal.any([to.signal, late]) }))
}
