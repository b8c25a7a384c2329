import { expect, it } from 'vitest'
import { diffText } from './diff-text.ts'

it.each([
  ['a b c d e', 'a b c D e', [' b', ' c', '-d', '+D']],
  ['a x b x', 'b x', ['-a', '-x']],
  ['a', 'a b', [' a', '+b']],
  ['a b', 'a b', []],
])('the change from the lines %j to %j is %j', (before, after, lines) => {
  expect(diffText(before.replaceAll(' ', '\n'), after.replaceAll(' ', '\r\n'))).toBe(lines.join('\n'))
})
