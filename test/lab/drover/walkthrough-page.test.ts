import { expect, test } from 'vitest'
import { findMissingLine } from './walkthrough-page.ts'

const REAL = 'Run run-abcdefghijklmnop has started\nNAME   STATE\napps   ready\nDone: 3 steps in 900 ms.\n'

test('documented output may leave out lines, and have other numbers, IDs and spacing', () => {
  const documented = ['Run run-zzzzzzzzzzzzzzzz has …', '…', 'apps ready', 'Done: 18 steps in 43 s.']
  expect(findMissingLine(documented, REAL)).toBeNull()
})

test('a line with another word, or in another order, is reported', () => {
  expect(findMissingLine(['NAME STATE', 'apps not ready'], REAL)).toBe('apps not ready')
  expect(findMissingLine(['apps ready', 'NAME STATE'], REAL)).toBe('NAME STATE')
})
