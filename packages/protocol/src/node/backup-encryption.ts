import { createCipheriv, createDecipheriv, createHash, hkdfSync } from 'node:crypto'
import { canonicalJson, type Json } from '../base/json.ts'
import {
  BACKUP_TAG_BYTES,
  backupLayout,
  type BackupLayout,
  MAX_BACKUP_HEADER_BYTES,
} from '../backups/layout.ts'
import { type Snapshot, SnapshotSchema } from '../backups/snapshot.ts'
import { fromUtf8, utf8 } from './bytes.ts'
import { parseJsonBytesAs } from './json-bytes.ts'

const MAGIC = 'drover-snapshot-1 '
const CIPHER = 'aes-256-gcm'
const NEWLINE = 10
/** Data is encrypted in small chunks, because the cipher allocates a new buffer for each one. */
const CHUNK_BYTES = 65_536

/** A backup's header is one line of text: a format marker followed by the snapshot's meta.json. */
export const encodeBackupHeader = (snapshot: Snapshot): Uint8Array => {
  const head = utf8(`${MAGIC}${canonicalJson(snapshot as Json)}\n`)
  if (head.length > MAX_BACKUP_HEADER_BYTES) throw new RangeError('the head of the copy is too long')
  return head
}

/**
 * Returns the snapshot metadata and header length from a backup's first bytes, or null if the header is
 * invalid.
 */
export const parseBackupHeader = (
  bytes: Uint8Array,
): { readonly snapshot: Snapshot; readonly length: number } | null => {
  const end = bytes.subarray(0, MAX_BACKUP_HEADER_BYTES).indexOf(NEWLINE)
  const text = end < 0 ? null : fromUtf8(bytes.subarray(0, end))
  if (text === null || !text.startsWith(MAGIC)) return null
  const read = parseJsonBytesAs(SnapshotSchema, utf8(text.slice(MAGIC.length)))
  return read.ok ? { snapshot: read.value, length: end + 1 } : null
}

/**
 * Derives a backup's key from the cluster key and the entire header, so the header can't be altered. The
 * header includes the plaintext's SHA-256, so each key only ever encrypts one snapshot. That makes it safe to
 * use frame numbers as nonces, and makes encryption deterministic.
 */
const deriveBackupKey = (clusterKey: Uint8Array, head: Uint8Array): Uint8Array => {
  const info = Buffer.concat([utf8('drover snapshot copy 1 '), createHash('sha256').update(head).digest()])
  return new Uint8Array(hkdfSync('sha256', clusterKey, new Uint8Array(), info, 32))
}

/**
 * The nonce is seven zero bytes, the frame index and a last-frame flag, so a truncated or reordered backup
 * fails to decrypt.
 */
const nonceOf = ({ frames }: BackupLayout, index: number): Uint8Array => {
  const nonce = new Uint8Array(12)
  new DataView(nonce.buffer).setUint32(7, index)
  nonce[11] = index === frames - 1 ? 1 : 0
  return nonce
}

/**
 * Frees a buffer immediately if this view owns all of it. Waiting for garbage collection would keep tens of
 * MB allocated.
 */
export const freeBytes = ({ buffer, byteLength }: Uint8Array): void => {
  if (buffer instanceof ArrayBuffer && byteLength === buffer.byteLength) buffer.transfer(0)
}

/** Encrypts the frames of one backup. The plaintext must be the file that the header describes. */
export type BackupEncryptor = {
  readonly head: Uint8Array
  readonly layout: BackupLayout
  readonly seal: (index: number, plain: Uint8Array) => Uint8Array
}

/** Creates the encryptor for one snapshot's backup. `clusterKey` is the cluster's 32-byte backup key. */
export const createBackupEncryptor = (snapshot: Snapshot, clusterKey: Uint8Array): BackupEncryptor => {
  const head = encodeBackupHeader(snapshot)
  const layout = backupLayout(head.length, snapshot.bytes)
  const key = deriveBackupKey(clusterKey, head)
  const seal = (index: number, plain: Uint8Array): Uint8Array => {
    const cipher = createCipheriv(CIPHER, key, nonceOf(layout, index))
    const sealed = new Uint8Array(plain.length + BACKUP_TAG_BYTES)
    for (let at = 0; at < plain.length; at += CHUNK_BYTES) {
      const part = cipher.update(plain.subarray(at, at + CHUNK_BYTES))
      sealed.set(part, at)
      freeBytes(part)
    }
    cipher.final()
    sealed.set(cipher.getAuthTag(), plain.length)
    return sealed
  }
  return { head, layout, seal }
}

/** Decrypts the frames of one backup. `open` returns null if a frame fails authentication. */
export type BackupDecryptor = {
  readonly layout: BackupLayout
  readonly open: (index: number, sealed: Uint8Array) => Uint8Array | null
}

/** Creates a decryptor from a backup's first bytes and the cluster key. Returns null if the header is invalid. */
export const createBackupDecryptor = (
  start: Uint8Array,
  clusterKey: Uint8Array,
): (BackupDecryptor & { readonly snapshot: Snapshot }) | null => {
  const read = parseBackupHeader(start)
  if (read === null) return null
  const { snapshot, length } = read
  const layout = backupLayout(length, snapshot.bytes)
  const key = deriveBackupKey(clusterKey, start.subarray(0, length))
  const open = (index: number, sealed: Uint8Array): Uint8Array | null => {
    if (sealed.length < BACKUP_TAG_BYTES) return null
    const decipher = createDecipheriv(CIPHER, key, nonceOf(layout, index), {
      authTagLength: BACKUP_TAG_BYTES,
    })
    decipher.setAuthTag(sealed.subarray(sealed.length - BACKUP_TAG_BYTES))
    const plain = decipher.update(sealed.subarray(0, sealed.length - BACKUP_TAG_BYTES))
    try {
      decipher.final()
      return plain
    } catch {
      return null
    }
  }
  return { snapshot, layout, open }
}

/**
 * Identifies the server token that decrypts a snapshot: the first 12 hex digits of the SHA-256 of the token
 * file, including its trailing newline.
 */
export const serverTokenFingerprint = (secret: string | Uint8Array): string =>
  createHash('sha256').update(secret).update('\n').digest('hex').slice(0, 12)
