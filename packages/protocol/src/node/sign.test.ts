import { describe, expect, it } from 'vitest'
import nacl from 'tweetnacl'
import { SIGNATURE_DOMAINS, type SignatureDomain } from '../wire/domains.ts'
import { utf8 } from './bytes.ts'
import { generateSigningPair } from './keys.ts'
import { sign, bytesToSign, signingKeyFromSeed, verify, toVerifyKey } from './sign.ts'

const domains: readonly SignatureDomain[] = Object.values(SIGNATURE_DOMAINS)
const seed = new Uint8Array(32).map((_, at) => at)
const key = signingKeyFromSeed(seed)
const message = [utf8('the same bytes'), new Uint8Array([0, 255])]

describe('a signature', () => {
  it.each(domains)('a signature for domain "%s" fails under every other domain', (domain) => {
    const signature = sign(domain, message, key)
    const validDomains = domains.filter((other) => verify(other, message, { signature, key }))
    expect(validDomains).toEqual([domain])
  })

  it('verify rejects a changed message, a truncated signature and an all-zero signature', () => {
    const signature = sign(SIGNATURE_DOMAINS.order, message, key)
    expect(verify(SIGNATURE_DOMAINS.order, [utf8('the same byte')], { signature, key })).toBe(false)
    expect(verify(SIGNATURE_DOMAINS.order, message, { signature: signature.subarray(0, 63), key })).toBe(
      false,
    )
    expect(verify(SIGNATURE_DOMAINS.order, message, { signature: new Uint8Array(64), key })).toBe(false)
  })

  it("no signature's domain separation string is a prefix of another", () => {
    const starts = domains.map((domain) => `${domain}\0`)
    for (const one of starts) expect(starts.filter((other) => other.startsWith(one))).toEqual([one])
  })
})

describe('node:crypto and tweetnacl', () => {
  it('node:crypto and tweetnacl produce identical keys and signatures', () => {
    for (let round = 0; round < 20; round += 1) {
      const pair = round === 0 ? { secret: seed, publicKey: key.publicKey } : generateSigningPair()
      const native = signingKeyFromSeed(pair.secret)
      const other = nacl.sign.keyPair.fromSeed(pair.secret)
      expect(other.publicKey).toEqual(native.publicKey)
      const input = bytesToSign(SIGNATURE_DOMAINS.accept, [nacl.randomBytes(round * 97)])
      const signature = nacl.sign.detached(input, other.secretKey)
      const rest = [input.subarray(utf8(`${SIGNATURE_DOMAINS.accept}\0`).length)]
      expect(sign(SIGNATURE_DOMAINS.accept, rest, native)).toEqual(signature)
      expect(verify(SIGNATURE_DOMAINS.accept, rest, { signature, key: native })).toBe(true)
      expect(
        nacl.sign.detached.verify(input, sign(SIGNATURE_DOMAINS.accept, rest, native), native.publicKey),
      ).toBe(true)
    }
  }, 20_000)

  it('verify rejects a malleated Ed25519 signature (S + L) that tweetnacl would accept', () => {
    const signature = malleated(sign(SIGNATURE_DOMAINS.order, message, key))
    expect(
      nacl.sign.detached.verify(bytesToSign(SIGNATURE_DOMAINS.order, message), signature, key.publicKey),
    ).toBe(true)
    expect(verify(SIGNATURE_DOMAINS.order, message, { signature, key })).toBe(false)
  })
})

it('toVerifyKey rejects a key that is not a valid curve point', () => {
  expect(toVerifyKey(new Uint8Array(32))).toBeNull()
  expect(toVerifyKey(new Uint8Array(31).fill(3))).toBeNull()
  expect(toVerifyKey(key.publicKey)?.publicKey).toEqual(key.publicKey)
  expect(() => signingKeyFromSeed(new Uint8Array(33))).toThrow(RangeError)
})

/** The same signature with the group's order added to S: another encoding of the same number. */
const malleated = (signature: Uint8Array): Uint8Array => {
  const order = 2n ** 252n + 27742317777372353535851937790883648493n
  const littleEndian = Buffer.from(signature.subarray(32)).reverse().toString('hex')
  const sum = (BigInt(`0x${littleEndian}`) + order).toString(16).padStart(64, '0')
  const changed = new Uint8Array(signature)
  changed.set(Buffer.from(sum, 'hex').reverse(), 32)
  return changed
}
