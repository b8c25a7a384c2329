import { expect, it } from 'vitest'
import { formatGauge } from './metrics-text.ts'

it('a gauge has escaped labels, infinite values, and each series once', () => {
  const samples = [
    [{}, 1.5],
    [{ a: 'x"\\\ny', b: '' }, Infinity],
    [{ a: 'z' }, 1],
    [{ a: 'z' }, -Infinity],
  ] as const
  expect(formatGauge('g', 'Help.', samples).split('\n')).toEqual([
    '# HELP g Help.',
    '# TYPE g gauge',
    'g 1.5',
    String.raw`g{a="x\"\\\ny",b=""} +Inf`,
    'g{a="z"} -Inf',
    '',
  ])
})
