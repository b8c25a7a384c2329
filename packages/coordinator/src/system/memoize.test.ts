import { expect, it } from 'vitest'
import { memoizeByIdentity } from './memoize.ts'

it('computes the result once per object, even when the result is undefined', () => {
  const calls: object[] = []
  const lengthOf = memoizeByIdentity((source: readonly string[]) => {
    calls.push(source)
    return source.length === 0 ? undefined : source.length
  })
  const one = ['a']
  const same = ['a']
  const none = []
  expect([lengthOf(one), lengthOf(one), lengthOf(same), lengthOf(none), lengthOf(none)]).toEqual([
    1,
    1,
    1,
    undefined,
    undefined,
  ])
  expect(calls).toEqual([one, same, none])
})
