import { expect, it } from 'vitest'
import { findBrokenConfigFile } from './config-file.ts'

const good = { path: 'good', text: '# Mine.\n---\ndisable:\n- traefik\ntls-san: [a, b]\n', modifiedMs: 2 }

it.each(['node-label: [a=b\n', 'disable:\n\t- traefik\n', 'debug true\n', 'token: "abc\n', 'a: b: c\n'])(
  'a config file with %j is named, although another one is newer',
  (text) => expect(findBrokenConfigFile([good, { path: 'bad', text, modifiedMs: 1 }])).toBe('bad'),
)

it('the newest config file is named if none looks broken', () => {
  expect(findBrokenConfigFile([{ ...good, path: 'old', modifiedMs: 1 }, good])).toBe('good')
  expect(findBrokenConfigFile([])).toBeUndefined()
})
