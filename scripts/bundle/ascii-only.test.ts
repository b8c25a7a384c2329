import { runInNewContext } from 'node:vm'
import { expect, test } from 'vitest'
import { toAsciiOnly } from './ascii-only.ts'

test('a regular expression matches the same text afterwards', () => {
  const code = toAsciiOnly('"5µs “a” 🙂".replace(/[µ“”🙂]/gu, "_")')
  expect(Buffer.byteLength(code)).toBe(code.length)
  expect(runInNewContext(code)).toBe('5_s _a_ _')
})

test('a raw template that an escape would change fails the build', () => {
  expect(() => toAsciiOnly('String.raw`echo µ`')).toThrow('raw template')
})
