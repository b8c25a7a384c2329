import { chmodSync, mkdirSync, readdirSync, rmSync, statSync } from 'node:fs'
import * as z from 'zod'
import { base64UrlOfLength } from '@drover/protocol/wire'
import {
  createFileDurably,
  equalBytes,
  fromBase64Url,
  generateEncryptionKeyPair,
  generateSigningPair,
  privateKeyObject,
  type RawKeyPair,
  rawPublicKey,
  type SigningKey,
  signingKeyFromSeed,
  toBase64Url,
  validateEncryptionKey,
} from '@drover/protocol/node'
import { readJsonFile, StateFileError } from './state-file.ts'

/**
 * A host's two keys: the signing key, which is its identity, and the key that the coordinator encrypts its
 * secrets with.
 */
export type NodeKeys = { readonly node: SigningKey; readonly seal: RawKeyPair }

const KeySchema = z.strictObject({
  type: z.enum(['ed25519', 'x25519']),
  public: base64UrlOfLength(32),
  secret: base64UrlOfLength(32),
})
type KeyType = z.infer<typeof KeySchema>['type']
const KEY_FILES: Readonly<Record<string, KeyType>> = { 'node.json': 'ed25519', 'seal.json': 'x25519' }

/**
 * Loads the keys from a directory (0700, files 0600), generating them if there are none. Throws
 * StateFileError if the node key, which is this host's identity, is invalid.
 */
export const openNodeKeys = (folder: string, log: (line: string) => void = () => undefined): NodeKeys => {
  prepare(folder)
  const present = readdirSync(folder)
  if (present.length === 0) {
    create(folder, 'seal.json', generateEncryptionKeyPair())
    create(folder, 'node.json', generateSigningPair())
  } else if (!present.includes('node.json')) {
    // The first start was interrupted between writing the two keys. The host had no identity yet, so
    // generating the signing key now is safe.
    create(folder, 'node.json', generateSigningPair())
  }
  const node = signingKeyFromSeed(readPair(`${folder}/node.json`, 'ed25519').secret)
  return { node, seal: openSealKey(folder, log) }
}

/**
 * Reads the host's encryption key, or replaces it if it is missing or invalid. That is safe because the agent
 * sends its public key to the coordinator on each connection.
 */
const openSealKey = (folder: string, log: (line: string) => void): RawKeyPair => {
  const path = `${folder}/seal.json`
  try {
    return readPair(path, 'x25519')
  } catch (error) {
    if (!(error instanceof StateFileError)) throw error
    log(`${error.message}; a new key takes its place`)
    rmSync(path, { force: true })
    const pair = generateEncryptionKeyPair()
    create(folder, 'seal.json', pair)
    return pair
  }
}

/** Reads the keys from a directory. Throws StateFileError if one is missing or invalid. */
export const readNodeKeys = (folder: string): NodeKeys => {
  const node = readPair(`${folder}/node.json`, 'ed25519')
  const seal = readPair(`${folder}/seal.json`, 'x25519')
  return { node: signingKeyFromSeed(node.secret), seal }
}

const prepare = (folder: string): void => {
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  const mode = statSync(folder).mode & 0o777
  if ((mode & 0o077) !== 0)
    throw new StateFileError(folder, `has mode 0${mode.toString(8)}; it must be 0700 or stricter`)
  for (const name of Object.keys(KEY_FILES)) rmSync(`${folder}/${name}.new`, { force: true })
  const unexpectedFile = readdirSync(folder).find((name) => !Object.hasOwn(KEY_FILES, name))
  if (unexpectedFile !== undefined)
    throw new StateFileError(
      `${folder}/${unexpectedFile}`,
      "isn't a Drover file; don't keep copies of keys next to them",
    )
}

const create = (folder: string, name: string, pair: RawKeyPair): void => {
  const content = {
    type: KEY_FILES[name],
    public: toBase64Url(pair.publicKey),
    secret: toBase64Url(pair.secret),
  }
  createFileDurably(`${folder}/${name}`, `${JSON.stringify(content)}\n`, 0o600)
  chmodSync(`${folder}/${name}`, 0o600)
}

const readPair = (path: string, type: KeyType): RawKeyPair => {
  const stored = readJsonFile(path, KeySchema, { maxBytes: 1_024, secret: true })
  if (stored.type !== type)
    throw new StateFileError(path, `has a key of type ${stored.type} instead of ${type}`)
  const publicKey = fromBase64Url(stored.public)
  const secret = fromBase64Url(stored.secret)
  if (publicKey === null || secret === null) throw new StateFileError(path, "isn't base64url")
  if (secret.every((byte) => byte === 0)) throw new StateFileError(path, 'the secret key is all zeros')
  if (!equalBytes(publicKey, publicOf(type, secret)))
    throw new StateFileError(path, "the public key doesn't match the secret key")
  if (type === 'x25519' && validateEncryptionKey(publicKey) !== null)
    throw new StateFileError(path, "the public key isn't a valid point")
  return { publicKey, secret }
}

const publicOf = (type: KeyType, secret: Uint8Array): Uint8Array =>
  rawPublicKey(privateKeyObject(type, secret))
