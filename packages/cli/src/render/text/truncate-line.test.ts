import { expect, it } from 'vitest'
import { truncateLine } from './truncate-line.ts'

it.each([
  ['a line', 6, 'a line'],
  ['a longer line', 6, 'a lon…'],
  ['漢字漢字', 5, '漢字…'],
  ['漢字漢字', 4, '漢…'],
  ['ab', 1, '…'],
  ['ab', 0, ''],
])('truncates %j at %i columns to %j', (line, columns, cut) => expect(truncateLine(line, columns)).toBe(cut))
