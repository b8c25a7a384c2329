import { expect, test } from 'vitest'
import { errorMessageOf } from './error-message.ts'

const cyclic = new Error('')
cyclic.cause = cyclic

test.each<[string, unknown, string]>([
  ['an error with a message', new Error('refused', { cause: new Error('other') }), 'refused'],
  ['an AggregateError', new AggregateError([new Error('a'), new Error('b'), new Error('a')]), 'a; b'],
  ['an error with only a cause', new Error('', { cause: new AggregateError([new Error('a')]) }), 'a'],
  ['an error with only a code', Object.assign(new AggregateError([]), { code: 'ETIMEDOUT' }), 'ETIMEDOUT'],
  ['an error with nothing', new TypeError(' '), 'TypeError'],
  ['an error that is its own cause', cyclic, 'Error'],
  ['a string', 'failed', 'failed'],
  ['an empty string', '', 'unknown error'],
])('%s gets a text that is not empty', (_, error, text) => {
  expect(errorMessageOf(error)).toBe(text)
})
