import { expect, it } from 'vitest'
import { serverTokenFingerprint } from './token-fingerprint.ts'

it('matches the hash of the token file, for both string and byte input', () => {
  // The expected value is the start of the output of: printf 'secret
  // ' | sha256sum
  expect(serverTokenFingerprint('secret')).toBe(serverTokenFingerprint(new TextEncoder().encode('secret')))
  expect(serverTokenFingerprint('secret')).toBe('b37e50cedcd3')
})
