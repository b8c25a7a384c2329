import { expect, it } from 'vitest'
import { truncateText } from './text.ts'

it('truncates text and replaces a split surrogate pair', () => {
  expect([
    truncateText('abc', 2),
    truncateText('abc', 3),
    truncateText('a\u{1F600}', 2),
    truncateText('a\u{1F600}', 3),
  ]).toEqual(['ab', 'abc', 'a\uFFFD', 'a\u{1F600}'])
})
