import { CLOSE_CODES, SESSION_TIMEOUTS_MS } from '@drover/protocol/wire'
import {
  fetchKeyRotationRecords,
  type HandshakeCredentials,
  verifyEnrolment,
  type VerifyKey,
  openPinnedSocket,
} from '@drover/protocol/node'
import { performHandshake, type HandshakeResult } from './handshake.ts'
import type { LinkOptions, LinkTimeouts } from './types.ts'

type Target = { url: string; signal: AbortSignal }

const failedHandshake = (cause: (HandshakeResult & { ok: false })['cause']): HandshakeResult => ({
  ok: false,
  cause,
  retryAfterMs: 0,
})

/**
 * Makes one connection attempt to one URL, from TCP connect to ACCEPT. Retries once if the coordinator has
 * rotated its keys and proves that it is the same coordinator.
 */
export const attemptConnection = async (
  options: LinkOptions,
  target: Target,
  times: LinkTimeouts,
): Promise<HandshakeResult> => {
  const first = await tryOnce(options, target, times)
  return isIdentityMismatch(first) && (await followKeyRotation(options, target))
    ? tryOnce(options, target, times)
    : first
}

const tryOnce = async (
  options: LinkOptions,
  target: Target,
  times: LinkTimeouts,
): Promise<HandshakeResult> => {
  const { coordinator, keys, store, reports } = options
  const entry = await store.entry()
  if (entry === null) return failedHandshake({ code: 'not-enrolled' })
  const url = URL.parse(target.url)
  if (url?.protocol !== 'https:')
    return failedHandshake({ code: 'unreachable', detail: "isn't an https URL" })
  const facts = await reports.hello()
  const pinned = await openPinnedSocket({
    url,
    pin: coordinator.pin,
    timeoutMs: times.connect,
    signal: target.signal,
    proxies: coordinator.proxies?.() ?? null,
  })
  if (!pinned.ok) return failedHandshake({ code: pinned.code, detail: pinned.detail })
  return performHandshake({
    tls: pinned.socket,
    url,
    coordinator,
    keys,
    entry: entryFor(entry, coordinator.key),
    facts,
    times,
    signal: target.signal,
  })
}

/**
 * Drops an enrolment record signed by an earlier coordinator key, because it no longer proves anything. The
 * coordinator then signs a new one.
 */
const entryFor = (entry: HandshakeCredentials, key: VerifyKey): HandshakeCredentials =>
  entry.mode === 'resume' && entry.enrolment !== null && verifyEnrolment(entry.enrolment, key) === null
    ? { mode: 'resume', enrolment: null }
    : entry

/** True if the peer responded but doesn't match the coordinator identity known to this host. */
const isIdentityMismatch = (result: HandshakeResult): boolean => {
  if (result.ok) return false
  const { cause } = result
  return (
    cause.code === 'pin-mismatch' ||
    cause.code === 'coordinator-key-mismatch' ||
    (cause.code === 'ended' && cause.close === CLOSE_CODES.refused)
  )
}

/**
 * Fetches the coordinator's signed list of key changes, in case it rotated its keys while this host was
 * offline. Returns true if the trusted keys changed.
 */
const followKeyRotation = async ({ coordinator, times }: LinkOptions, target: Target): Promise<boolean> => {
  const url = URL.parse(target.url)
  if (coordinator.applySuccession === undefined || url === null) return false
  const timeoutSignal = AbortSignal.timeout(times?.connect ?? SESSION_TIMEOUTS_MS.connect)
  const proxies = coordinator.proxies?.() ?? null
  return coordinator.applySuccession(
    await fetchKeyRotationRecords(url, { proxies, signal: AbortSignal.any([target.signal, timeoutSignal]) }),
  )
}
