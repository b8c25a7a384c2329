import { expect, it } from 'vitest'
import { onceFor } from './once-for.ts'

it('computes the result once per object, even when the result is undefined', () => {
  const asked: object[] = []
  const lengthOf = onceFor((source: readonly string[]) => {
    asked.push(source)
    return source.length === 0 ? undefined : source.length
  })
  const [one, same, none] = [['a'], ['a'], []]
  expect([lengthOf(one), lengthOf(one), lengthOf(same), lengthOf(none), lengthOf(none)]).toEqual([
    1,
    1,
    1,
    undefined,
    undefined,
  ])
  expect(asked).toEqual([one, same, none])
})
