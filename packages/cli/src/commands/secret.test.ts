import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { afterAll, expect, it } from 'vitest'

const folder = mkdtempSync(join(tmpdir(), 'drover-secret-'))
afterAll(() => rmSync(folder, { recursive: true }))

const SECRET = { cluster: 'home', name: 'db', revision: 1, approvedRevision: null, setAt: 0, usedBy: [] }
const answers = {
  'PUT /api/v1/clusters/home/secrets/db': { ...SECRET, clusterExists: true, changed: true },
  'GET /api/v1/clusters': [],
}

const setFromFile = (content: string | Buffer, ...options: readonly string[]) => {
  const path = join(folder, 'value')
  writeFileSync(path, content)
  return runCliCommand(['secret', 'set', 'db', '--cluster', 'home', '--from-file', path, ...options], {
    answers,
  })
}

it.each([
  ['one line', ' pass word \n', ' pass word '],
  ['a Windows line with a byte order mark', '\uFEFFpässword\r\n', 'pässword'],
  ['one line and blank ones', 'password\n  \n', 'password'],
  ['several lines', 'first\nsecond\n', 'first\nsecond\n'],
])('`drover secret set --from-file` reads %s', async (_what, content, value) => {
  expect(Object.values((await setFromFile(content)).bodies)).toEqual([{ value }])
})

it('warns of a space at the end of a value', async () => {
  expect((await setFromFile('password \n')).said.err).toContain('ends with a space')
})

it('--keep-newline keeps the end of a single line', async () => {
  expect(Object.values((await setFromFile('a\n', '--keep-newline')).bodies)).toEqual([{ value: 'a\n' }])
})

it.each([
  ['\n', 'is empty'],
  [Buffer.from('pässword', 'latin1'), "value isn't UTF-8 text"],
  [Buffer.from('\uFEFFpässword\r\n', 'utf16le'), "value isn't UTF-8 text"],
  ['a\0b', "isn't UTF-8 text"],
  ['é'.repeat(100_000), 'is larger than 12 KiB'],
])('refuses a value that would not arrive as it is: %#', async (content, reason) => {
  const { code, said, sent } = await setFromFile(content)
  expect([code, said.err, sent]).toEqual([2, expect.stringContaining(reason), []])
})

it.each([
  ['db hunter2', "can't be an argument"],
  ['db=hunter2', "can't be an argument"],
  ['db/hunter2', "a secret's name must be"],
  ['db', 'drover secret set db --cluster home'],
])('`drover secret set %s` is a usage error that repeats no value', async (line, reason) => {
  const { code, said } = await runCliCommand(['secret', 'set', ...line.split(' ')], { answers })
  expect([code, said.err.includes('hunter2'), said.err]).toEqual([2, false, expect.stringContaining(reason)])
})
