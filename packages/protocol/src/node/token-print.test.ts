import { expect, it } from 'vitest'
import { tokenPrint } from './token-print.ts'

it('matches the hash of the token file, for both string and byte input', () => {
  // printf 'secret\\n' | sha256sum
  expect(tokenPrint('secret')).toBe(tokenPrint(new TextEncoder().encode('secret')))
  expect(tokenPrint('secret')).toBe('b37e50cedcd3')
})
