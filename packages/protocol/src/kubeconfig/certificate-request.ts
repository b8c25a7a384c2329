import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, hexToBytes } from '@noble/hashes/utils.js'
import { decodePem, encodePem } from './pem.ts'

// A personal kubeconfig's certificate request (PKCS #10) has one fixed form: a P-256 key, a common name, and
// no attributes. It is checked by building it again and comparing the bytes, so nothing has to parse ASN.1.

type Bytes = readonly number[]

const LABEL = 'CERTIFICATE REQUEST'
const TAG = { integer: 0x02, bits: 0x03, utf8: 0x0c, sequence: 0x30, set: 0x31, attributes: 0xa0 } as const
const COMMON_NAME = '0603550403'
const ECDSA_WITH_SHA256 = '300a06082a8648ce3d040302'
/** The start of every uncompressed P-256 public key in SPKI form. */
const KEY_PREFIX = '3059301306072a8648ce3d020106082a8648ce3d03010703420004'
const KEY_BYTES = 91
const KEY_ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const

// The web page runs this, and not every browser has Uint8Array's own fromHex and toHex.
const fromHex = (hex: string): Bytes => [...hexToBytes(hex)]
const toHex = (bytes: Bytes): string => bytesToHex(Uint8Array.from(bytes))

const lengthOf = (length: number): Bytes => {
  if (length < 0x80) return [length]
  return length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff]
}

const der = (tag: number, ...parts: readonly Bytes[]): Bytes => [
  tag,
  ...lengthOf(parts.flat().length),
  ...parts.flat(),
]

const unsignedInteger = (bytes: Bytes): Bytes => {
  const digits = bytes.slice(bytes.findIndex((byte) => byte !== 0))
  return der(TAG.integer, (digits[0] ?? 0) < 0x80 ? [] : [0], digits)
}

/** A kubeconfig's ID is a hash of its public key, so no other key can ever get the same Kubernetes user. */
const idOfKey = (publicKey: Bytes): string =>
  `kc-${bytesToHex(sha256(Uint8Array.from(publicKey))).slice(0, 16)}`

/** The user that Kubernetes sees. Each kubeconfig has its own, so that none inherits another's binding. */
export const kubernetesUserOf = (user: string, id: string): string => `drover:${user}:${id}`

const signedPartOf = (user: string, publicKey: Bytes): Bytes => {
  const name = Array.from(kubernetesUserOf(user, idOfKey(publicKey)), (letter) => letter.charCodeAt(0))
  const subject = der(
    TAG.sequence,
    der(TAG.set, der(TAG.sequence, fromHex(COMMON_NAME), der(TAG.utf8, name))),
  )
  return der(TAG.sequence, der(TAG.integer, [0]), subject, publicKey, der(TAG.attributes))
}

const requestOf = (signedPart: Bytes, signature: Bytes): Bytes =>
  der(TAG.sequence, signedPart, fromHex(ECDSA_WITH_SHA256), der(TAG.bits, [0], signature))

/**
 * Returns the ID of the kubeconfig that a PEM certificate request is for. Returns null unless it asks for
 * this user's subject and nothing else. The API server checks the signature.
 */
export const readKubeconfigId = (request: string, user: string): string | null => {
  const hex = toHex(decodePem(LABEL, request) ?? [])
  const keyAt = hex.indexOf(KEY_PREFIX)
  const [, signature] = new RegExp(`${ECDSA_WITH_SHA256}03..00((?:..){8,72})$`).exec(hex) ?? []
  if (keyAt % 2 !== 0 || signature === undefined) return null
  const publicKey = fromHex(hex.slice(keyAt, keyAt + 2 * KEY_BYTES))
  return toHex(requestOf(signedPartOf(user, publicKey), fromHex(signature))) === hex
    ? idOfKey(publicKey)
    : null
}

/** The part of WebCrypto that is needed: `crypto.subtle`, in Node and in browsers. */
type Subtle<Key> = {
  generateKey(
    algorithm: typeof KEY_ALGORITHM,
    extractable: boolean,
    usages: 'sign'[],
  ): Promise<Key | { publicKey: Key; privateKey: Key }>
  exportKey(format: 'spki' | 'pkcs8', key: Key): Promise<ArrayBuffer>
  sign(algorithm: typeof KEY_ALGORITHM, key: Key, data: Uint8Array<ArrayBuffer>): Promise<ArrayBuffer>
}

/** A new key and its certificate request, both as PEM. Only `request` may leave the client. */
export type KubeconfigKey = { readonly privateKey: string; readonly request: string }

/** Creates the key of a personal kubeconfig for `user`, and the request for the route `kubeconfig.issue`. */
export const createKubeconfigKey = async <Key>(subtle: Subtle<Key>, user: string): Promise<KubeconfigKey> => {
  const pair = (await subtle.generateKey(KEY_ALGORITHM, true, ['sign'])) as {
    publicKey: Key
    privateKey: Key
  }
  const bytesOf = async (buffer: Promise<ArrayBuffer>): Promise<Bytes> => [...new Uint8Array(await buffer)]
  const signedPart = signedPartOf(user, await bytesOf(subtle.exportKey('spki', pair.publicKey)))
  const raw = await bytesOf(subtle.sign(KEY_ALGORITHM, pair.privateKey, Uint8Array.from(signedPart)))
  const signature = der(TAG.sequence, unsignedInteger(raw.slice(0, 32)), unsignedInteger(raw.slice(32)))
  return {
    privateKey: encodePem('PRIVATE KEY', await bytesOf(subtle.exportKey('pkcs8', pair.privateKey))),
    request: encodePem(LABEL, requestOf(signedPart, signature)),
  }
}
