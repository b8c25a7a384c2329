import { expect, it } from 'vitest'
import { createSecretMask } from './secret-mask.ts'

const VALUE = 'first "line" & more\nsecond-line-é-of-it'
const mask = createSecretMask([VALUE, 'a&"b', 'ab'])

it.each([
  ['as it is', VALUE],
  ['in JSON', JSON.stringify(VALUE).slice(1, -1)],
  ['in base64', Buffer.from(VALUE).toString('base64')],
  ['cut short', VALUE.slice(0, 15)],
  ['by one of its lines', 'second-line-é-of-it'],
  ["in Go's JSON", String.raw`a\u0026\"b`],
])('masks a value that is quoted %s', (_how, text) => {
  expect(mask(`<${text}> about`)).toBe('<[secret]> about')
})

it.each(['', 'a', 'ab'])('masks a value in the base64 of a longer text that starts with %j', (start) => {
  expect(mask(Buffer.from(`${start}${VALUE}xy`).toString('base64'))).toMatch(/^.{0,4}\[secret\].{0,8}$/)
})
