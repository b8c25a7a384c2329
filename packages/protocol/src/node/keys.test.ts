import { expect, it } from 'vitest'
import { checksum, toBase32 } from './base32.ts'
import { formatPublicKey, generateSigningPair, hostIdOf, keyFingerprint, parsePublicKey } from './keys.ts'
import { signingKeyFromSeed } from './sign.ts'

const raw = signingKeyFromSeed(new Uint8Array(32).fill(5)).publicKey

it('a public key round-trips through text, and gives a well-formed fingerprint and host id', () => {
  const text = formatPublicKey(raw)
  expect(text).toMatch(/^drvk1_[a-z2-7]{56}$/)
  expect(parsePublicKey(text)).toEqual(raw)
  expect(keyFingerprint(raw)).toMatch(/^[0-9a-f]{4}(-[0-9a-f]{4}){3}$/)
  expect(hostIdOf(raw)).toMatch(/^h-[a-z2-7]{16}$/)
})

it('parsePublicKey detects every single-character change in a formatted key', () => {
  const text = formatPublicKey(raw)
  const letters = 'abcdefghijklmnopqrstuvwxyz234567'.split('')
  const changed = text
    .split('')
    .flatMap((_, at) => letters.map((letter) => text.slice(0, at) + letter + text.slice(at + 1)))
  expect(changed.filter((other) => other !== text && parsePublicKey(other) !== null)).toEqual([])
})

it('parsePublicKey rejects an invalid key even when its checksum is correct', () => {
  const small = `drvk1_${toBase32(new Uint8Array(32))}`
  expect(parsePublicKey(small + checksum(small))).toBeNull()
  const short = `drvk1_${toBase32(raw.subarray(0, 31))}`
  expect(parsePublicKey(short + checksum(short))).toBeNull()
  const loose = `drvk1_${toBase32(raw).slice(0, -1)}${toBase32(raw).endsWith('a') ? 'b' : 'r'}`
  expect(parsePublicKey(loose + checksum(loose))).toBeNull()
  expect(parsePublicKey('')).toBeNull()
  expect(parsePublicKey(`${formatPublicKey(raw)}\n`)).toBeNull()
})

it('generateSigningPair generates a different key each time', () => {
  expect(generateSigningPair().secret).not.toEqual(generateSigningPair().secret)
})
