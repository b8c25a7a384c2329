import { verify as verifyNative } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import nacl from 'tweetnacl'
import { generateEncryptionKeyPair, generateSigningPair } from './keys.ts'
import {
  publicKeyObject,
  validateEncryptionKey,
  validateSigningKey,
  SMALL_ORDER_ENCODINGS,
} from './points.ts'

const bytes = (hex: string): Uint8Array => new Uint8Array(Buffer.from(hex, 'hex'))

/** The seven low-order u coordinates of RFC 7748's curve, canonical and not, as commonly listed. */
const LOW_ORDER_X25519 = [
  '00'.repeat(32),
  `01${'00'.repeat(31)}`,
  'e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800',
  '5f9c95bca3508c24b1d0b1559c83ef5b04445cc4581c8e86d8224eddd09f1157',
  `ec${'ff'.repeat(30)}7f`,
  `ed${'ff'.repeat(30)}7f`,
  `ee${'ff'.repeat(30)}7f`,
] as const

describe('an Ed25519 public key', () => {
  it.each(SMALL_ORDER_ENCODINGS)('validateSigningKey rejects the small-order Ed25519 key %s', (hex) => {
    expect(validateSigningKey(bytes(hex))).toBe('small-order')
  })

  it('the list of small-order Ed25519 keys has 14 distinct entries', () => {
    expect(new Set(SMALL_ORDER_ENCODINGS).size).toBe(14)
  })

  it('tweetnacl accepts one fixed signature for any message if the key is the identity point', () => {
    const identity = bytes(SMALL_ORDER_ENCODINGS[0] ?? '')
    const signature = new Uint8Array(64)
    signature[0] = 1
    expect(nacl.sign.detached.verify(new Uint8Array([1, 2, 3]), signature, identity)).toBe(true)
    expect(nacl.sign.detached.verify(new Uint8Array([4]), signature, identity)).toBe(true)
  })

  it.each([0, 31, 33, 64])('validateSigningKey rejects a key of %i bytes', (length) => {
    expect(validateSigningKey(new Uint8Array(length).fill(9))).toBe('length')
  })

  it('validateSigningKey rejects every Ed25519 key whose y coordinate is 2^255-19 or more', () => {
    for (let low = 0xed; low <= 0xff; low += 1) {
      for (const sign of ['7f', 'ff']) {
        const fault = validateSigningKey(bytes(`${low.toString(16)}${'ff'.repeat(30)}${sign}`))
        expect(fault === 'non-canonical' || fault === 'small-order').toBe(true)
      }
    }
    // With p = 2^255-19, y = p - 2 is the largest valid value, because p - 1 is canonical but of small order.
    expect(validateSigningKey(bytes(`eb${'ff'.repeat(30)}7f`))).toBeNull()
  })

  it('validateSigningKey accepts freshly generated keys', () => {
    for (let round = 0; round < 50; round += 1)
      expect(validateSigningKey(generateSigningPair().publicKey)).toBeNull()
  })
})

describe('an X25519 public key', () => {
  it.each(LOW_ORDER_X25519)('validateEncryptionKey rejects the low-order X25519 key %s', (hex) => {
    expect(validateEncryptionKey(bytes(hex))).not.toBeNull()
  })

  it('validateEncryptionKey rejects the all-zero X25519 key, which gives every peer the same shared key', () => {
    const zero = new Uint8Array(32)
    expect(nacl.box.before(zero, nacl.randomBytes(32))).toEqual(nacl.box.before(zero, nacl.randomBytes(32)))
    expect(validateEncryptionKey(zero)).toBe('small-order')
  })

  it('validateEncryptionKey rejects an X25519 key with the wrong length or with the top bit set', () => {
    const good = generateEncryptionKeyPair().publicKey
    expect(validateEncryptionKey(good)).toBeNull()
    expect(validateEncryptionKey(good.subarray(1))).toBe('length')
    expect(validateEncryptionKey(good.map((byte, at) => (at === 31 ? byte | 0x80 : byte)))).toBe(
      'non-canonical',
    )
  })
})

it('signature verification fails for an Ed25519 key that is not on the curve', () => {
  const offCurve = new Uint8Array(32).fill(0)
  offCurve[0] = 2
  expect(validateSigningKey(offCurve)).toBeNull()
  const signature = new Uint8Array(64)
  expect(verifyNative(null, Buffer.from('x'), publicKeyObject('ed25519', offCurve), signature)).toBe(false)
})
