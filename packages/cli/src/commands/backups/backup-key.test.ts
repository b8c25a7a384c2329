import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { afterAll, expect, it } from 'vitest'

const folder = mkdtempSync(join(tmpdir(), 'drover-key-'))
afterAll(() => rmSync(folder, { recursive: true }))
const key = { recipient: `age1${'q'.repeat(58)}`, addedAt: 1, by: 'anna' }
const text = '# Drover recovery key\nAGE-SECRET-KEY-1EXAMPLE\n'
const answers = { 'POST /api/v1/recovery-keys': { ...key, text }, 'GET /api/v1/recovery-keys': [key] }
const run = (...words: readonly string[]) => runCliCommand(['backup', 'key', ...words], { answers })

it('`drover backup key create` shows the key, or writes it to a new private file', async () => {
  const file = join(folder, 'key.txt')
  expect((await run('create')).said.out).toContain(text)
  expect((await run('create', '--recovery-key-file', file)).said.out).not.toContain('AGE-SECRET')
  expect(await run('create', '--recovery-key-file', file)).toMatchObject({ code: 2, sent: [] })
  expect([readFileSync(file, 'utf8'), statSync(file).mode & 0o777]).toEqual([text, 0o600])
  expect((await run('list')).said.out).toMatch(/age1q+ .* anna\n$/)
})

it('`drover backup key add` neither sends nor repeats a secret key', async () => {
  const { code, sent, said } = await run('add', 'AGE-SECRET-KEY-1EXAMPLE')
  expect([code, sent, said.err.includes('EXAMPLE')]).toEqual([2, [], false])
})

it('the subcommands of `drover backup` are completed', async () => {
  expect((await runCliCommand(['__complete', '--', 'backup', 'key', 'cr'])).said.out).toMatch(/^create\b/)
})
