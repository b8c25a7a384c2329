import { createHash, hkdfSync } from 'node:crypto'
import type { Snapshot } from '@drover/protocol'
import { encodeBackupHeader, fromBase64Url, fromUtf8, utf8 } from '@drover/protocol/node'
import type { Context } from '../../../fleet/context.ts'
import { hasSecret, readSecret, secretId, LEGACY_BACKUP_KEY_NAME } from '../../../store/secrets.ts'

/**
 * Derives the 32-byte key with which a host encrypts one specific backup. Deriving it from the coordinator's
 * key-encryption key means that no backup key is stored, so none can be lost or leaked.
 */
export const deriveBackupKey = (kek: Uint8Array, snapshot: Snapshot): Uint8Array => {
  const info = Buffer.concat([
    utf8('drover copy 1 '),
    createHash('sha256').update(encodeBackupHeader(snapshot)).digest(),
  ])
  return new Uint8Array(hkdfSync('sha256', kek, new Uint8Array(), info, 32))
}

/**
 * Returns the keys that a backup may be encrypted with: its own, and the shared key that coordinators up to
 * 0.1.0 gave to every server of the cluster.
 */
export const backupDecryptionKeys = async (
  { db, keys }: Pick<Context, 'db' | 'keys'>,
  snapshot: Snapshot,
): Promise<readonly Uint8Array[]> => {
  const own = deriveBackupKey(keys.kek, snapshot)
  const id = secretId(snapshot.cluster, LEGACY_BACKUP_KEY_NAME)
  const shared = (await hasSecret(db, id))
    ? fromBase64Url(fromUtf8(await readSecret(db, id, keys.kek)) ?? '')
    : null
  return shared === null ? [own] : [own, shared]
}
