import { hkdfSync } from 'node:crypto'
import { bech32 } from '@scure/base'

const derive = (kek: Uint8Array, purpose: string, bytes: number): Buffer =>
  Buffer.from(hkdfSync('sha256', kek, new Uint8Array(), purpose, bytes))

/**
 * Returns the coordinator's own age identity, which opens all its backups. It is derived from the
 * key-encryption key, so there is no further key to lose.
 */
export const coordinatorAgeIdentity = (kek: Uint8Array): string =>
  bech32.encodeFromBytes('AGE-SECRET-KEY-', derive(kek, 'drover1 age identity', 32)).toUpperCase()

/** Returns the public id that separates this coordinator's backups from others in the same target. */
export const installationIdOf = (kek: Uint8Array): string =>
  derive(kek, 'drover1 installation', 8).toString('hex')
