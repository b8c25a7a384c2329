import type { Login } from '@drover/protocol'
import { keyFingerprint, keyText } from '@drover/protocol/node'
import type { Keys, Settings } from './home.ts'

/** Returns everything that a CLI profile needs to connect to this coordinator, except the token. */
export const placeOfLogin = (settings: Settings, keys: Keys): Omit<Login, 'token' | 'access'> => ({
  url: settings.advertise[0] ?? '',
  pin: keys.pin,
  key: keyText(keys.signing.publicKey),
  fingerprint: keyFingerprint(keys.signing.publicKey),
})
