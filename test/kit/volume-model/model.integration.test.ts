import { expect, it } from 'vitest'
import { drawSequence } from './events.ts'
import { runSequence } from './model-site.ts'

it('300 sequences of faults lose no volume backup, and include every kind of work', () => {
  const outcomes = Array.from({ length: 300 }, (_, index) => runSequence(drawSequence(index + 1)))
  expect(outcomes.flatMap(({ broken }) => broken ?? []).slice(0, 3)).toEqual([])
  const kinds = new Set(outcomes.flatMap(({ counts }) => [...counts.keys()]))
  expect([...kinds].toSorted()).toEqual([
    'backup',
    'check',
    'expire',
    'extra',
    'hang',
    'leave',
    'loss',
    'prune',
    'records',
    'remove',
    'repair',
    'set',
    'update',
  ])
})

it.each([
  [47_767, 'a file that one copy has returned reaches the other copies, before that copy is removed'],
  [49_685, 'damage is found while backups are off and nothing can be pruned'],
])('seed %i: %s', (seed) => {
  expect(runSequence(drawSequence(seed)).broken).toBeNull()
})
