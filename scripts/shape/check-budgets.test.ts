import { describe, expect, test } from 'vitest'
import { checkShapeBudgets } from './check-budgets.ts'
import type { SourceFileMetrics } from './measure-file.ts'

const file = (path: string, over: Partial<SourceFileMetrics> = {}): SourceFileMetrics => ({
  path,
  lines: 50,
  functions: [],
  localImports: [],
  options: [],
  banned: [],
  ...over,
})

const over = (source: SourceFileMetrics, scenarios = new Map<string, number>()): readonly string[] =>
  checkShapeBudgets({ sources: [source], support: [], tests: [], scenarios })
    .filter((verdict) => !verdict.ok)
    .map((verdict) => verdict.measure)

describe('checkShapeBudgets', () => {
  test('the code size check passes a file within its budgets', () => {
    expect(over(file('a.ts'))).toEqual([])
  })

  test.each<[string, Partial<SourceFileMetrics>, readonly string[]]>([
    ['a file over the cap', { lines: 451 }, ['file lines, cap']],
    ['a function over the cap', { functions: [{ line: 3, lines: 81 }] }, ['function lines, cap']],
    [
      'an import of a later folder',
      { path: 'packages/coordinator/src/store/a.ts', localImports: ['../api/b.ts'] },
      ['imports of a later folder'],
    ],
    [
      'nine options',
      { options: [{ name: 'XOptions', line: 1, fields: 9 }] },
      ['fields of an options object'],
    ],
    ['an any', { banned: [{ what: 'any', line: 1 }] }, ['any, non-null !, enum, export *, default export']],
  ])('the code size check reports an exceeded budget for %s', (_, shape, expected) => {
    expect(over(file('a.ts', shape))).toEqual(expected)
  })

  test('the code size check names a test scenario file that exceeds the line limit', () => {
    const verdict = checkShapeBudgets({
      sources: [],
      support: [],
      tests: [],
      scenarios: new Map([['long.txt', 201]]),
    }).find((each) => each.measure === 'scenario lines, cap')
    expect(verdict).toMatchObject({ ok: false, where: ['long.txt (201)'] })
  })
})
