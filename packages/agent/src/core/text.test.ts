import { expect, it } from 'vitest'
import { findClosestMatch } from './text.ts'

it.each([
  ['ulrs', 'urls'],
  ['url', 'urls'],
  ['Key', 'key'],
  ['pinn', 'pin'],
  ['certificate', null],
  ['', null],
])('the closest match for the mistyped setting name %j is %j', (word, expected) => {
  expect(findClosestMatch(word, ['urls', 'pin', 'key', 'releaseBase'])).toBe(expected)
})
