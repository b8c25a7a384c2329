import { describe, expect, it } from 'vitest'
import { normalizePastedYaml } from './normalize-pasted-text.ts'

describe('normalizePastedYaml', () => {
  it.each([
    ['spaces that do not break', 'k3s:\n\u00A0\u00A0version:\u00A0v1', 'k3s:\n  version: v1'],
    ['invisible characters', '\uFEFFclu\u200Bster: home\u200E', 'cluster: home'],
    ['line ends of Windows and of an old Mac', 'a: 1\r\nb: 2\rc: 3', 'a: 1\nb: 2\nc: 3'],
    ['curly quotes', 'a: “600”\nb: ‘x’\nc: [„y“, «z»]', 'a: "600"\nb: \'x\'\nc: ["y", "z"]'],
    ['a quote that is curly at one end', 'a: "600”', 'a: "600"'],
    ['a path in curly quotes', 'a: “C:\\x”', 'a: "C:\\\\x"'],
    ['bullets', 'a:\n  • x\n  – y', 'a:\n  - x\n  - y'],
    ['dashes within a word', 'names: [node–1, node‑2]', 'names: [node-1, node-2]'],
    ['a wildcard without quotes', 'tlsSans: [*.example.org]', 'tlsSans: ["*.example.org"]'],
    ['tabs for levels', 'a:\n\tb:\n\t\tc: 1', 'a:\n  b:\n    c: 1'],
    ['the fence of a code block', '```yaml\na: 1\n```', '\na: 1\n'],
    ['an empty document at the end', 'a: 1\n--- # end\n\n', 'a: 1\n'],
  ])('normalizePastedYaml cleans up %s', (_what, text, plain) =>
    expect(normalizePastedYaml(text)).toBe(plain),
  )

  it.each([
    ['quotes within quotes', 'a: "he said “no”"'],
    ['an apostrophe', "a: it's ours, isn't it"],
    ['a second document', 'a: 1\n---\nb: 2'],
    ['tabs among spaces', 'a:\n  b: 1\n\tc: 2'],
    ['a mark that turns letters around', 'a: \u202Eb'],
  ])('normalizePastedYaml leaves %s unchanged', (_what, text) => expect(normalizePastedYaml(text)).toBe(text))
})
