import type { LoginResponse } from '@drover/protocol'
import { keyFingerprint, formatPublicKey } from '@drover/protocol/node'
import type { CoordinatorKeys, Settings } from './data-dir.ts'

/** Returns everything that a CLI profile needs to connect to this coordinator, except the token. */
export const loginDetailsOf = (
  settings: Settings,
  keys: CoordinatorKeys,
): Omit<LoginResponse, 'token' | 'access'> => ({
  url: settings.advertise[0] ?? '',
  pin: keys.pin,
  key: formatPublicKey(keys.signing.publicKey),
  fingerprint: keyFingerprint(keys.signing.publicKey),
})
