import { seededRandom } from '@drover/test/kit/builders/random.ts'
import { expect, it } from 'vitest'
import { findCommonLines } from './common-lines.ts'
import { diffLines, limitDiffs, type Line } from './diff-lines.ts'

const linesOf = (texts: readonly string[]): readonly Line[] =>
  texts.map((text) => ({ text, show: () => text, depth: text === '' ? Infinity : text.search(/\S/) }))
const diffOf = (before: readonly string[], after: readonly string[]) =>
  diffLines('file', linesOf(before), linesOf(after))

it('a diff lists each changed line below its parent keys, and nothing else', () => {
  const before = ['a:', '  b:', '    c: 1', '    d: 1', '  e: 1', 'f:', '  g: 1']
  const after = ['a:', '  b:', '    c: 1', '    d: 2', '  e: 1', 'f:', '  g: 1', '']
  expect(diffOf(before, after)?.lines).toEqual([' a:', '   b:', '-    d: 1', '+    d: 2', '+'])
  expect(diffOf(before, before)).toBeNull()
})

it('a diff limits the number and length of its lines, and so do all diffs of a plan', () => {
  const diff = diffOf([], Array<string>(250).fill('x'.repeat(300)))
  expect([diff?.lines.length, diff?.omitted, diff?.lines[0]]).toEqual([200, 50, `+${'x'.repeat(200)}…`])
  const all = limitDiffs(Array.from({ length: 11 }, () => diff ?? []).flat())
  expect(all.at(-1)).toEqual({ name: 'file', lines: [], omitted: 250 })
})

it.each([12, 3_000])('the common lines of random texts of %i lines are equal and in order', (length) => {
  const random = seededRandom(length)
  const text = (): string[] => Array.from({ length }, () => String(Math.floor(random() * 4)))
  for (let round = 0; round < 3_000 / length; round += 1) {
    const before = text()
    const after = text()
    const pairs = findCommonLines(before, after)
    const wrong = pairs.filter(([x, y], at) => {
      const [lastX, lastY] = pairs[at - 1] ?? [-1, -1]
      return x <= lastX || y <= lastY || before[x] !== after[y]
    })
    expect([pairs.length > 0, wrong]).toEqual([true, []])
  }
})

it('a large insertion does not hide the lines after it', () => {
  const added = Array.from({ length: 5_000 }, (_, at) => `new ${String(at)}`)
  expect(findCommonLines(['a', 'b'], ['a', ...added, 'b'])).toEqual([
    [0, 0],
    [1, 5_001],
  ])
})

it('the equal start of two texts is found even if the rest has too many changes', () => {
  const start = Array.from({ length: 1_000 }, (_, at) => `same ${String(at)}`)
  const moved = Array.from({ length: 1_000 }, (_, at) => `moved ${String(at)}`)
  const pairs = findCommonLines([...start, ...moved], [...start, ...moved.toReversed()])
  expect(pairs.slice(0, 1_000)).toEqual(start.map((_, at) => [at, at]))
})
