// The library writes and reads the age header. The payload goes through node:crypto, which encrypts 2.2 times
// and decrypts 1.6 times as fast as the library's JavaScript cipher.
import { createCipheriv, createDecipheriv, hkdfSync } from 'node:crypto'
import { Decrypter, Encrypter } from 'age-encryption'
import { DroverError } from '@drover/protocol'
import { type ByteReader, createByteReader } from './byte-reader.ts'

const CIPHER = 'chacha20-poly1305'
const CHUNK_BYTES = 65_536
const TAG_BYTES = 16
const NONCE_BYTES = 16
const MAX_HEADER_BYTES = 16_384
const END_OF_HEADER = /\n--- \S{43}\n$/

const payloadKeyOf = (fileKey: Uint8Array, nonce: Uint8Array): Uint8Array =>
  new Uint8Array(hkdfSync('sha256', fileKey, nonce, 'payload', 32))

const chunkNonce = (index: number, isLast: boolean): Uint8Array => {
  const nonce = Buffer.alloc(12)
  nonce.writeUIntBE(index, 5, 6)
  nonce[11] = isLast ? 1 : 0
  return nonce
}

/** Encrypts a stream to X25519 recipients (`age1…`). */
export async function* encryptAge(
  plain: AsyncIterable<Uint8Array>,
  recipients: readonly string[],
): AsyncGenerator<Uint8Array> {
  const encrypter = new Encrypter()
  for (const recipient of recipients) encrypter.addRecipient(recipient)
  let fileKey: Uint8Array = new Uint8Array()
  // A recipient that adds no stanza is the library's only way to learn the file key.
  encrypter.addRecipient({
    wrapFileKey: (key) => {
      fileKey = key.slice()
      return []
    },
  })
  const head = (await encrypter.encrypt('')).subarray(0, -TAG_BYTES)
  const key = payloadKeyOf(fileKey, head.subarray(-NONCE_BYTES))
  yield head
  await using reader = createByteReader(plain)
  for (let index = 0, isLast = false; !isLast; index += 1) {
    const chunk = await reader.exactly(CHUNK_BYTES)
    isLast = await reader.isAtEnd()
    const cipher = createCipheriv(CIPHER, key, chunkNonce(index, isLast), { authTagLength: TAG_BYTES })
    yield cipher.update(chunk)
    cipher.final()
    yield cipher.getAuthTag()
  }
}

const damagedArchiveError = (reason: string, cause?: unknown): DroverError =>
  new DroverError('copy.damaged', `the backup can't be decrypted: ${reason}`, { cause })

const readHeader = async (reader: ByteReader): Promise<Uint8Array> => {
  let text = ''
  while (!END_OF_HEADER.test(text.slice(-64))) {
    const [byte] = await reader.some(1)
    if (byte === undefined || text.length > MAX_HEADER_BYTES)
      throw damagedArchiveError("it isn't an age file")
    text += String.fromCharCode(byte)
  }
  return Buffer.from(text, 'latin1')
}

const unwrapFileKey = async (header: Uint8Array, identities: readonly string[]): Promise<Uint8Array> => {
  const decrypter = new Decrypter()
  for (const identity of identities) decrypter.addIdentity(identity)
  try {
    return await decrypter.decryptHeader(header)
  } catch (error) {
    if (String(error).includes('no identity matched'))
      throw new DroverError('backup.key', "the backup isn't encrypted to this key")
    throw damagedArchiveError('its header was changed', error)
  }
}

/**
 * Decrypts a stream with one of the identities (`AGE-SECRET-KEY-1…`). Each chunk is authenticated before it
 * is yielded, but a truncated file is noticed only at its end.
 */
export async function* decryptAge(
  encrypted: AsyncIterable<Uint8Array>,
  identities: readonly string[],
): AsyncGenerator<Uint8Array> {
  await using reader = createByteReader(encrypted)
  const fileKey = await unwrapFileKey(await readHeader(reader), identities)
  const key = payloadKeyOf(fileKey, await reader.exactly(NONCE_BYTES))
  for (let index = 0, isLast = false; !isLast; index += 1) {
    const chunk = await reader.exactly(CHUNK_BYTES + TAG_BYTES)
    isLast = await reader.isAtEnd()
    yield decryptChunk(chunk, key, chunkNonce(index, isLast))
  }
}

const decryptChunk = (chunk: Uint8Array, key: Uint8Array, nonce: Uint8Array): Uint8Array => {
  try {
    const decipher = createDecipheriv(CIPHER, key, nonce, { authTagLength: TAG_BYTES })
    decipher.setAuthTag(chunk.subarray(-TAG_BYTES))
    const plain = decipher.update(chunk.subarray(0, -TAG_BYTES))
    decipher.final()
    return plain
  } catch (error) {
    throw damagedArchiveError('it was changed or truncated', error)
  }
}
