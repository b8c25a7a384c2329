import { expect, it } from 'vitest'
import { decodeText } from './decode-text.ts'

const TEXT = 'city: Zürich\n'

it.each([TEXT, `\uFEFF${TEXT}`])('decodeText reads %j without a byte order mark', (text) => {
  expect(decodeText(Buffer.from(text), 'home.yaml')).toBe(TEXT)
})

it.each([
  ['one stray byte', Buffer.concat([Buffer.from(TEXT), Buffer.of(0x92)])],
  ['Latin-1', Buffer.from(TEXT, 'latin1')],
  ['UTF-16', Buffer.from(`\uFEFF${TEXT}`, 'utf16le')],
  ['UTF-16 whose bytes are valid UTF-8', Buffer.from('city: Wrocław\n', 'utf16le')],
])('decodeText refuses %s, and names the file', (_what, bytes) => {
  expect(() => decodeText(bytes, 'home.yaml')).toThrow("home.yaml isn't UTF-8 text: save it as UTF-8")
})
