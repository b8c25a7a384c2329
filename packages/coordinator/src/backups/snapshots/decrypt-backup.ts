import { createHash } from 'node:crypto'
import {
  BACKUP_FRAME_BYTES,
  BACKUP_TAG_BYTES,
  backupFrameAt,
  DroverError,
  MAX_BACKUP_HEADER_BYTES,
  type Snapshot,
} from '@drover/protocol'
import { type BackupDecryptor, createBackupDecryptor } from '@drover/protocol/node'
import type { EncryptedBackup } from '../../fleet/backup-store.ts'
import { type ByteReader, createByteReader } from '../archives/byte-reader.ts'

const damagedError = (reason: string): DroverError =>
  new DroverError('copy.damaged', `the backup can't be decrypted: ${reason}`)

/**
 * Yields a backup's decrypted frames in order, using the first key that works. Throws `copy.damaged` at the
 * first frame that fails authentication.
 */
async function* decryptBackupFrames(
  { bytes, data }: EncryptedBackup,
  keys: readonly Uint8Array[],
): AsyncGenerator<Uint8Array> {
  await using reader = createByteReader(data)
  const start = await readInto(reader, new Uint8Array(Math.min(MAX_BACKUP_HEADER_BYTES, bytes)))
  const openers = keys.map((key) => createBackupDecryptor(start, key)).filter((opener) => opener !== null)
  const [{ layout } = { layout: null }] = openers
  if (layout === null) throw damagedError('it has no header')
  if (bytes !== layout.total)
    throw damagedError(`it has ${String(bytes)} bytes instead of ${String(layout.total)}`)
  const sealed = new Uint8Array(BACKUP_FRAME_BYTES + BACKUP_TAG_BYTES)
  // The bytes read past the header belong to the first frame.
  let filled = start.length - layout.head
  sealed.set(start.subarray(layout.head))
  for (let index = 0; index < layout.frames; index += 1) {
    const frame = sealed.subarray(0, backupFrameAt(layout, index).plain + BACKUP_TAG_BYTES)
    await readInto(reader, frame.subarray(filled))
    filled = 0
    const plain = decryptFrame(openers, index, frame)
    if (plain === null)
      throw damagedError(`frame ${String(index)} was changed, or encrypted with another key`)
    yield plain
  }
}

/** Decrypts a frame by trying each key's decryptor. Once one works, the others are removed from `openers`. */
const decryptFrame = (openers: BackupDecryptor[], index: number, sealed: Uint8Array): Uint8Array | null => {
  for (const opener of openers) {
    const plain = opener.open(index, sealed)
    if (plain === null) continue
    openers.splice(0, openers.length, opener)
    return plain
  }
  return null
}

/** Fills a buffer, and throws `copy.damaged` if the source ends early. */
const readInto = async (reader: ByteReader, into: Uint8Array): Promise<Uint8Array> => {
  for (let filled = 0; filled < into.length;) {
    const part = await reader.some(into.length - filled)
    if (part.length === 0) throw damagedError('it ends early')
    into.set(part, filled)
    filled += part.length
  }
  return into
}

/**
 * Yields the decrypted datastore in an upload. Throws `copy.damaged` if the data doesn't match the snapshot,
 * which may become apparent only after the last chunk.
 */
export async function* decryptSnapshot(
  backup: EncryptedBackup,
  keys: readonly Uint8Array[],
  snapshot: Snapshot,
): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256')
  for await (const plain of decryptBackupFrames(backup, keys)) {
    hash.update(plain)
    yield plain
  }
  if (hash.digest('hex') !== snapshot.sha256) throw damagedError("it isn't the expected snapshot")
}
