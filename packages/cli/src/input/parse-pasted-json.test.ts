import { expect, it } from 'vitest'
import { parsePastedJson } from './parse-pasted-json.ts'

it.each([
  ['as it was printed', '{"url":"https://a:1","n":1}'],
  ['with curly quotes', '{“url”:“https://a:1”,“n”:1}'],
  ['with spaces that do not break', '{"url":\u00A0"https://a:1",\u00A0"n":1}'],
  ['broken by a mail', '{"url":"https:\n//a:1","n"\r\n:1}'],
])('parses JSON %s', (_how, text) => expect(parsePastedJson(text)).toEqual({ url: 'https://a:1', n: 1 }))

it("returns null for text that isn't JSON", () => expect(parsePastedJson('url: a')).toBeNull())
