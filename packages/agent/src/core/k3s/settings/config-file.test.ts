import { expect, it } from 'vitest'
import { mergeK3sConfigFiles, parseK3sConfigFile } from './config-file.ts'

it.each<[string, readonly string[] | null]>([
  ['a: b # comment', ['b']],
  ["a: 'it''s # here' # comment", ["it's # here"]],
  ['a: "x\\"y"\r', ['x"y']],
  ['a:', ['']],
  ['a: [yes, Off, ~, 0644, "0644"]', ['true', 'false', '', '420', '0644']],
  ['a: [\n  "x,y", # one\n  p q,\n]', ['x,y', 'p q']],
  ['a: []', []],
  ['a:\n- --x=1\n\n# comment\n- "y"', ['--x=1', 'y']],
  ['a: >\n  folded', null],
  ['a: *anchor', null],
  ['a:\n  - x\n    y', null],
  ['a:\n  b: c', null],
  ['a: [x', null],
  ['a: "\\x41"', null],
])('parses the k3s config entry %j as %j', (text, values) => {
  expect(parseK3sConfigFile(`---\n${text}\nnext: 1\n`).map((entry) => entry.values)).toEqual([values, ['1']])
})

it('a key in a later k3s config file replaces the earlier value, or appends if it ends in +', () => {
  expect(mergeK3sConfigFiles(['a: 1\nb: 1\nc: *x', 'a: 2\n"b+": [2]\nc+: 2\nd+: 2'])).toEqual({
    flags: [
      ['a', '2'],
      ['b', '1'],
      ['b', '2'],
      ['d', '2'],
    ],
    unreadable: ['c'],
  })
})
