import { describe, expect, it } from 'vitest'
import { alignColumns, wrapWords } from './columns.ts'

const ROWS = [
  ['1', 'node-1 to node-10', 'test new firewall rules, which go back after 60 s'],
  ['10', 'node-1', 'set schedules (0 */6 * * *, UTC)'],
]

describe('alignColumns', () => {
  it('alignColumns aligns cells and wraps them on a narrow terminal', () => {
    expect(alignColumns(ROWS, 50)).toEqual([
      '1   node-1 to node-10  test new firewall rules,',
      '                       which go back after 60 s',
      '10  node-1             set schedules',
      '                       (0 */6 * * *, UTC)',
    ])
  })

  it('alignColumns keeps each row on one line without a terminal', () => {
    expect(alignColumns(ROWS, 0)).toEqual([
      '1   node-1 to node-10  test new firewall rules, which go back after 60 s',
      '10  node-1             set schedules (0 */6 * * *, UTC)',
    ])
  })

  it.each([20, 30, 41, 80, 120])('alignColumns loses no word at a width of %i columns', (columns) => {
    const lines = alignColumns(ROWS, columns)
    expect(lines.join(' ').split(/ +/).toSorted()).toEqual(ROWS.flat().join(' ').split(' ').toSorted())
  })

  it.each([41, 80, 120])('alignColumns fits its output into %i columns', (columns) => {
    expect(Math.max(...alignColumns(ROWS, columns).map((line) => line.length))).toBeLessThan(columns)
  })

  it('alignColumns measures wide characters by display width and strips control characters', () => {
    expect(
      alignColumns(
        [
          ['漢字', 'a'],
          ['ab', '\u001b[2Jb'],
        ],
        0,
      ),
    ).toEqual(['漢字  a', 'ab    [2Jb'])
    expect(wrapWords('漢字漢字 漢', 5)).toEqual(['漢字', '漢字', '漢'])
  })
})

it('wrapWords splits a word that is longer than the available width', () => {
  expect(wrapWords('see abcdefghijkl now', 5)).toEqual(['see', 'abcde', 'fghij', 'kl', 'now'])
})
