import { expect, it } from 'vitest'
import { restoreThatUndid } from './restore-history.ts'

const a = { name: 'a', incarnation: 1, at: 10 }
const b = { name: 'b', incarnation: 1, at: 20 }
const c = { name: 'c', incarnation: 1, at: 30 }
const d = { name: 'd', incarnation: 2, at: 40 }
const e = { name: 'e', incarnation: 2, at: 50 }
const f = { name: 'f', incarnation: 3, at: 60 }

it.each([
  ['none', [], 'abcdef'],
  ['a', [a], 'adef'],
  ['a, and then the undone b', [a, b], 'abf'],
  ['a, and then d', [a, d], 'adf'],
])('after the restores of %s, the history has these snapshots', (_name, restored, names) => {
  const restores = restored.map((snapshot, at) => ({ incarnation: at + 2, snapshot }))
  const history = [a, b, c, d, e, f].filter((one) => restoreThatUndid(restores, one) === undefined)
  expect(history.map(({ name }) => name).join('')).toBe(names)
})

it("another server's copy of the restored snapshot isn't undone, although it was taken later", () => {
  expect(restoreThatUndid([{ incarnation: 2, snapshot: a }], { ...a, at: 11 })).toBeUndefined()
})
