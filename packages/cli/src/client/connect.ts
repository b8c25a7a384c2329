import type { X509Certificate } from 'node:crypto'
import type { TLSSocket } from 'node:tls'
import { errorMessageOf, ProxyError, proxySettingsFromEnv } from '@drover/protocol'
import {
  certificatePin,
  connectUnverified,
  fetchKeyRotationRecords,
  latestCoordinatorIdentity,
  parsePublicKey,
  TLS_PROXY_ADVICE,
  toVerifyKey,
} from '@drover/protocol/node'
import { CliError, OutageError } from '../cli-error.ts'
import { mayLackLocalNetwork, withLocalNetworkAdvice } from '../local-network.ts'
import type { Profile } from './profile.ts'
import { addressOf } from './urls.ts'

const TIMEOUT_MS = 30_000
/**
 * The TCP timeout is shorter, to detect a dead machine sooner. The kernel accepts a connection however busy
 * the coordinator is.
 */
const TCP_TIMEOUT_MS = 10_000

/** No coordinator has answered. */
export class UnreachableError extends OutageError {}

/** Something other than the profile's coordinator has answered at its address. */
export class WrongServerError extends CliError {}

/**
 * Handles a changed TLS key. Returns the updated profile if the coordinator proves with its signing key that
 * the presented pin is its own, and null otherwise.
 */
const verifyNewPin = async (profile: Profile, presentedPin: string): Promise<Profile | null> => {
  const raw = parsePublicKey(profile.key)
  const key = raw === null ? null : toVerifyKey(raw)
  if (key === null) return null
  const succession = await fetchKeyRotationRecords(new URL(profile.url), {
    proxies: proxySettingsFromEnv(process.env),
    signal: AbortSignal.timeout(TIMEOUT_MS),
  })
  const { pin, serial } = latestCoordinatorIdentity(
    { key, pin: profile.pin, serial: profile.epoch ?? 0 },
    succession,
  )
  return pin === presentedPin ? { ...profile, pin, epoch: serial } : null
}

/** A verified connection to the coordinator, and the profile to use from now on (its pin may have changed). */
type PinnedConnection = { readonly socket: TLSSocket; readonly currentProfile: Profile }

export const connectPinned = async (profile: Profile, timeoutMs: number): Promise<PinnedConnection> => {
  const socket = await connectTls(profile, timeoutMs)
  const found = pinOf(socket.getPeerX509Certificate())
  const currentProfile = found === profile.pin ? profile : await verifyNewPin(profile, found)
  if (currentProfile !== null) return { socket, currentProfile }
  socket.destroy()
  throw new WrongServerError(
    1,
    `the server at ${profile.url} isn't the coordinator in your profile: its key has pin ${found}`,
    {
      remedy: `${TLS_PROXY_ADVICE}. If another machine has taken its address, drover status searches for it. If the coordinator was set up again, compare the pin, then log in again with \`drover login\`.`,
    },
  )
}

/** Opens a TLS connection without verifying the peer or sending any data. */
export const connectTls = (profile: Profile, timeoutMs: number): Promise<TLSSocket> => {
  const url = new URL(profile.url)
  const proxies = proxySettingsFromEnv(process.env)
  const tcpTimeoutMs = Math.min(timeoutMs, TCP_TIMEOUT_MS)
  return connectUnverified(url, { proxies, timeoutMs, tcpTimeoutMs }).catch((error: Error) => {
    if (!(error instanceof ProxyError)) throw unreachableError(profile, error)
    throw new OutageError(1, `can't reach the coordinator at ${profile.url}: ${error.message}`, {
      remedy: `If this machine reaches it without a proxy, run: export NO_PROXY=${url.hostname}`,
    })
  })
}

const pinOf = (certificate: X509Certificate | undefined): string =>
  certificate === undefined ? '' : certificatePin(certificate)

export const unreachableError = (profile: Profile, error: Error): CliError => {
  const cause = errorMessageOf(error)
  return new UnreachableError(1, `can't reach the coordinator at ${profile.url}: ${cause}`, {
    remedy: withLocalNetworkAdvice(
      mayLackLocalNetwork(addressOf(profile.url).ip, cause),
      'Check that drover-coordinator.service is running there and that this machine can reach its port. To check your clusters without it, and to recover it: drover status',
    ),
  })
}
