import { expect, it } from 'vitest'
import { DATABASE_CLAIM, findLostWrites, NOTES_CLAIM, valueFor, type Write } from './writes.ts'

const write: Write = { collection: 'users', key: 'ada', from: 10, to: 20 }
const loss = (from: number, to: number, claim = DATABASE_CLAIM) => [{ claim, from, to }]

it.each([
  ['not lost: a write that is stored', { ada: valueFor('ada') }, [], false],
  ['lost: a write that is missing', {}, [], true],
  ['lost: a write that is an empty file', { ada: '' }, [], true],
  ['not lost: a write that is missing within a stated loss', {}, loss(0, 30), false],
  ['not lost: a write that was under way when the stated loss began', {}, loss(15, 30), false],
  ['lost: a write that was acknowledged before the stated loss', {}, loss(21, 30), true],
  ['lost: a write that began after the stated loss', {}, loss(0, 9), true],
  ['lost: a write that is missing while another claim has a stated loss', {}, loss(0, 30, NOTES_CLAIM), true],
])('%s', (...[, contents, losses, isLost]) => {
  expect(findLostWrites([write], contents, losses)).toEqual(isLost ? [write] : [])
})
