import { identityToRecipient } from 'age-encryption'
import { DroverError } from '@drover/protocol'
import { parsePublicKey, toVerifyKey, type VerifyKey } from '@drover/protocol/node'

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
  const identities = text.toUpperCase().match(/AGE-SECRET-KEY-1[0-9A-Z]*/g) ?? []
  if (identities.length === 0)
    throw new DroverError('backup.key', "this isn't a recovery key: no line starts with AGE-SECRET-KEY-1")
  const recipients = await Promise.all(identities.map(identityToRecipient)).catch(() => {
    throw new DroverError('backup.key', 'the recovery key is mistyped or incomplete: its checksum is wrong')
  })
  const coordinatorKeys = (text.match(/drvk1_[a-z2-7]+/g) ?? []).flatMap(
    (key) => toVerifyKey(parsePublicKey(key) ?? new Uint8Array()) ?? [],
  )
  return { identities, recipients, coordinatorKeys }
}
