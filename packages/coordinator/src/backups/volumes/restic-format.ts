// Opens restic's key, index and snapshot files, as its design document describes them. restic itself can't judge
// a file before it is in the repository, where one that it can't read makes every command fail.
import { createCipheriv, createDecipheriv, scrypt, timingSafeEqual } from 'node:crypto'
import { zstdDecompressSync } from 'node:zlib'
import nacl from 'tweetnacl'
import * as z from 'zod'
import { Sha256Schema, tryOr } from '@drover/protocol'
import { parseJsonBytesAs } from '@drover/protocol/node'

/** `encrypt` is for AES-256-CTR, and `k` and `r` are for Poly1305-AES. */
export type ResticKey = { readonly encrypt: Buffer; readonly k: Buffer; readonly r: Buffer }

const NONCE_BYTES = 16
const MAC_BYTES = 16
/** restic writes a new index after about 8 MB of JSON. */
export const MAX_METADATA_BYTES = 32 * 1_048_576
const COMPRESSED_FORMAT_BYTE = 2

type LowLevel = {
  readonly crypto_onetimeauth: (...args: [Buffer, number, Buffer, number, number, Buffer]) => void
}

const resticMacOf = ({ k, r }: ResticKey, nonce: Buffer, ciphertext: Buffer): Buffer => {
  const mac = Buffer.alloc(MAC_BYTES)
  const key = Buffer.concat([r, createCipheriv('aes-128-ecb', k, null).update(nonce)])
  const { lowlevel } = nacl as typeof nacl & { readonly lowlevel: LowLevel }
  lowlevel.crypto_onetimeauth(mac, 0, ciphertext, 0, ciphertext.length, key)
  return mac
}

const decrypt = (key: ResticKey, sealed: Buffer): Buffer | null => {
  if (sealed.length < NONCE_BYTES + MAC_BYTES) return null
  const nonce = sealed.subarray(0, NONCE_BYTES)
  const ciphertext = sealed.subarray(NONCE_BYTES, -MAC_BYTES)
  if (!timingSafeEqual(resticMacOf(key, nonce, ciphertext), sealed.subarray(-MAC_BYTES))) return null
  return createDecipheriv('aes-256-ctr', key.encrypt, nonce).update(ciphertext)
}

const decompress = (plain: Buffer): Buffer | null =>
  tryOr(() => zstdDecompressSync(plain.subarray(1), { maxOutputLength: MAX_METADATA_BYTES }), null)

const openAs = <T>(schema: z.ZodType<T>, key: ResticKey, sealed: Buffer): T | null => {
  const plain = decrypt(key, sealed)
  const json = plain?.[0] === COMPRESSED_FORMAT_BYTE ? decompress(plain) : plain
  const parsed = json === null ? null : parseJsonBytesAs(schema, json)
  return parsed?.ok === true ? parsed.value : null
}

const bytes = z.base64().transform((text) => Buffer.from(text, 'base64'))
const KeyFileSchema = z.object({ N: z.int(), r: z.int(), p: z.int(), salt: bytes, data: bytes })
const MasterKeySchema = z.object({ encrypt: bytes, mac: z.object({ k: bytes, r: bytes }) })

/** Returns the key that a repository's key file holds. Throws unless the password opens it. */
export const openResticKey = async (keyFile: Buffer, password: string): Promise<ResticKey> => {
  const { salt, data, ...cost } = KeyFileSchema.parse(JSON.parse(keyFile.toString()))
  const derived = await new Promise<Buffer>((resolve, reject) => {
    scrypt(password, salt, 64, { ...cost, maxmem: 256 * 1_048_576 }, (error, key) =>
      error === null ? resolve(key) : reject(error),
    )
  })
  const userKey = { encrypt: derived.subarray(0, 32), k: derived.subarray(32, 48), r: derived.subarray(48) }
  const master = openAs(MasterKeySchema, userKey, data)
  if (master === null) throw new Error("the password doesn't open the repository's key")
  return { encrypt: master.encrypt, ...master.mac }
}

const BlobSchema = z.object({
  id: Sha256Schema,
  type: z.enum(['data', 'tree']),
  offset: z.uint32(),
  length: z.uint32(),
  uncompressed_length: z.uint32().optional(),
})
const PackSchema = z.object({ id: Sha256Schema, blobs: z.array(BlobSchema).nullable() })
const IndexSchema = z.object({ packs: z.array(PackSchema).nullable() })

/** Returns the IDs of the packs that an index lists, or null unless it is an index with this key. */
export const packsInIndex = (key: ResticKey, sealed: Buffer): readonly string[] | null => {
  const index = openAs(IndexSchema, key, sealed)
  return index === null ? null : (index.packs ?? []).map(({ id }) => id)
}

const SnapshotSchema = z.object({
  time: z.iso.datetime({ offset: true }),
  tree: Sha256Schema,
  paths: z.array(z.string()),
})

export const isResticSnapshot = (key: ResticKey, sealed: Buffer): boolean =>
  openAs(SnapshotSchema, key, sealed) !== null
