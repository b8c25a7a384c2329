import { expect, test } from 'vitest'
import { readReleaseTime } from './release-time.ts'

test('SOURCE_DATE_EPOCH dates the release, also without git', () => {
  expect(readReleaseTime('/nonexistent', '1767225600')).toBe(1_767_225_600)
})

test.each(['2026-01-01', '-1', '1767225600000'])('SOURCE_DATE_EPOCH=%s is refused', (value) => {
  expect(() => readReleaseTime('/nonexistent', value)).toThrow('must be seconds since 1970')
})

test('without a commit or SOURCE_DATE_EPOCH, the error says how to set a date', () => {
  expect(() => readReleaseTime('/nonexistent', '')).toThrow('export SOURCE_DATE_EPOCH=')
})
