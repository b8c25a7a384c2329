import { proxiesIn } from '@drover/protocol'
import { askSuccession, followSuccession, parseKeyText, verifyKey } from '@drover/protocol/node'
import type { Profile } from './profile.ts'

const PATIENCE = 30_000

/**
 * Handles a changed TLS key. Returns the updated profile if the coordinator proves with its signing key that
 * the presented pin is its own, and null otherwise.
 */
export const followPin = async (profile: Profile, found: string): Promise<Profile | null> => {
  const raw = parseKeyText(profile.key)
  const key = raw === null ? null : verifyKey(raw)
  if (key === null) return null
  const succession = await askSuccession(new URL(profile.url), {
    proxies: proxiesIn(process.env),
    signal: AbortSignal.timeout(PATIENCE),
  })
  const { pin, serial } = followSuccession({ key, pin: profile.pin, serial: profile.epoch ?? 0 }, succession)
  return pin === found ? { ...profile, pin, epoch: serial } : null
}
