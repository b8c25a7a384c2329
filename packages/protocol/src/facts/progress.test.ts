import { expect, it } from 'vitest'
import { addProgress, createProgress, hasGrownFrom, hasProgress, type Progress } from './progress.ts'

const keysOf = (progress: Progress): string =>
  ['a', 'b', 'c', 'd'].filter((key) => hasProgress(progress, key)).join('')

it('sets that grow from the same one see neither each other nor their later keys', () => {
  const start = createProgress(['a'])
  const first = addProgress(start, ['b', 'a'])
  const second = addProgress(start, ['c'])
  const third = addProgress(first, ['d'])
  expect([start, first, second, third].map(keysOf)).toEqual(['a', 'ab', 'ac', 'abd'])
  expect([hasGrownFrom(third, start), hasGrownFrom(first, third), hasGrownFrom(second, first)]).toEqual([
    true,
    false,
    false,
  ])
})
