import { expect, it } from 'vitest'
import { formatSamples } from './metrics-text.ts'

it('a gauge has escaped labels, infinite values, and each series once', () => {
  const samples = [
    [{}, 1.5],
    [{ a: 'x"\\\ny', b: '' }, Infinity],
    [{ a: 'z' }, 1],
    [{ a: 'z' }, -Infinity],
  ] as const
  expect(String(formatSamples('g', samples)).split('\n')).toEqual([
    'g 1.5',
    String.raw`g{a="x\"\\\ny",b=""} +Inf`,
    'g{a="z"} -Inf',
    '',
  ])
})

it('an age is formatted at the time of each request', () => {
  const lines = formatSamples('age', [[{}, (now) => now - 10]])
  expect(typeof lines === 'function' && [lines(11), lines(12)]).toEqual(['age 1\n', 'age 2\n'])
})
