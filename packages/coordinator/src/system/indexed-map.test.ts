import { expect, it } from 'vitest'
import { IndexedMap } from './indexed-map.ts'

type Row = { readonly tags: readonly string[] }

it('an index follows added, replaced and deleted values, and an unchanged group keeps its identity', () => {
  const map = new IndexedMap<number, Row, 'tag'>({ tag: ({ tags }) => tags })
  const one = { tags: ['a', 'b'] }
  const two = { tags: ['a', 'c'] }
  const moved = { tags: ['a', 'd'] }
  const untouched = map.set(1, one).set(2, two).where('tag', 'c')
  map.set(1, moved)
  expect(['a', 'b', 'd'].map((tag) => map.where('tag', tag))).toEqual([[moved, two], [], [moved]])
  expect(map.where('tag', 'c')).toBe(untouched)
  map.delete(2)
  expect(['a', 'c'].map((tag) => map.where('tag', tag))).toEqual([[moved], []])
  map.clear()
  expect(map.where('tag', 'a')).toEqual([])
})
