import { proxySettingsFromEnv } from '@drover/protocol'
import {
  fetchKeyRotationRecords,
  latestCoordinatorIdentity,
  parsePublicKey,
  toVerifyKey,
} from '@drover/protocol/node'
import type { Profile } from './profile.ts'

const TIMEOUT_MS = 30_000

/**
 * Handles a changed TLS key. Returns the updated profile if the coordinator proves with its signing key that
 * the presented pin is its own, and null otherwise.
 */
export const verifyNewPin = async (profile: Profile, presentedPin: string): Promise<Profile | null> => {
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
