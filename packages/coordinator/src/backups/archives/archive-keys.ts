import { hkdfSync } from 'node:crypto'
import { bech32 } from '@scure/base'
import { Encrypter, generateX25519Identity, identityToRecipient } from 'age-encryption'
import { DroverError } from '@drover/protocol'
import {
  findAgeIdentities,
  findCoordinatorKeys,
  formatPublicKey,
  type VerifyKey,
} from '@drover/protocol/node'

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

/** What a user's recovery key file holds. The coordinator's key is missing if only the secret line was kept. */
export type RecoveryKey = {
  readonly identities: readonly string[]
  readonly recipients: readonly string[]
  readonly coordinatorKeys: readonly VerifyKey[]
}

/**
 * Finds the age identities and coordinator keys in a text, so that a key survives a password manager, a mail
 * or a terminal's copy of the whole output. Throws `backup.key` if there is none, or one is mistyped.
 */
export const parseRecoveryKey = async (text: string): Promise<RecoveryKey> => {
  const identities = findAgeIdentities(text)
  if (identities.length === 0)
    throw new DroverError('backup.key', "this isn't a recovery key: no line starts with AGE-SECRET-KEY-1")
  const recipients = await Promise.all(identities.map(identityToRecipient)).catch(() => {
    throw new DroverError('backup.key', 'the recovery key is mistyped or incomplete: its checksum is wrong')
  })
  return { identities, recipients, coordinatorKeys: findCoordinatorKeys(text) }
}

/** Creates a recovery key. `text` is an age identity file, with the coordinator's public key in a comment. */
export const generateRecoveryKey = async (
  coordinatorKey: Uint8Array,
): Promise<{ readonly recipient: string; readonly text: string }> => {
  const identity = await generateX25519Identity()
  const recipient = await identityToRecipient(identity)
  const text = `# Drover recovery key
# coordinator: ${formatPublicKey(coordinatorKey)}
# public key: ${recipient}
${identity}
`
  return { recipient, text }
}

/** Throws `request.invalid` unless age can encrypt to a recipient, because one bad key would stop all backups. */
export const checkRecipient = async (recipient: string): Promise<void> => {
  try {
    const encrypter = new Encrypter()
    encrypter.addRecipient(recipient)
    await encrypter.encrypt('')
  } catch (error) {
    throw new DroverError('request.invalid', `${recipient} is mistyped or isn't an age public key`, {
      cause: error,
    })
  }
}
