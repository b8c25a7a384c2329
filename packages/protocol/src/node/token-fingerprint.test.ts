import { expect, it } from 'vitest'
import { serverTokenFingerprint } from './backup-encryption.ts'

it("a server token's fingerprint is the start of the token file's SHA-256, for text or bytes", () => {
  // The expected value is the start of the output of: printf 'secret
  // ' | sha256sum
  expect(serverTokenFingerprint('secret')).toBe(serverTokenFingerprint(new TextEncoder().encode('secret')))
  expect(serverTokenFingerprint('secret')).toBe('b37e50cedcd3')
})
