import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { createOutput } from './output.ts'

const fixture = { folder: '' }
beforeEach(() => {
  fixture.folder = mkdtempSync(join(tmpdir(), 'drover-context-'))
  vi.stubEnv('DROVER_PROFILE', join(fixture.folder, 'profile.json'))
  vi.stubEnv('DROVER_CONTEXT', '')
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(fixture.folder, { recursive: true })
})

const printWithContext = (text: string, isTerminal = true) => {
  const io = createFakeIo({ isTerminal })
  const output = createOutput(io)
  output.useContext('lab')
  output.io.out(text)
  output.io.err(text)
  return io.said
}

it('the command that a list suggests names the same coordinator', async () => {
  const options = { isTerminal: true, answers: { 'GET /api/v1/hosts': [] } }
  const { said } = await runCliCommand(['get', 'hosts', '--context', 'lab'], options)
  expect(said.out).toContain('drover --context lab join-command')
})

it("the command in an error's remedy names the same coordinator", async () => {
  const { said } = await runCliCommand(['etcd', 'status', '--context', 'lab'], {
    answers: { 'GET /api/v1/clusters': [] },
  })
  expect(said.err).toContain('drover --context lab ')
})

it('each command of a line gets the context', () => {
  expect(printWithContext('Run `drover cancel run-a && drover apply home`.\n').out).toBe(
    'Run `drover --context lab cancel run-a && drover --context lab apply home`.\n',
  )
})

it.each([
  'sudo drover recovery confirm',
  'ssh root@one drover-coordinator recover | drover login',
  'drover context use default',
  'drover up root@one --context lab',
  '/usr/bin/drover status',
  'the user drover owns it',
])('%j stays as it is', (text) => expect(printWithContext(text).out).toBe(text))

it('redirected output may be a spec or a log, so only standard error changes', () => {
  expect(printWithContext('# drover apply -f home.yaml\n', false)).toMatchObject({
    out: '# drover apply -f home.yaml\n',
    err: '# drover --context lab apply -f home.yaml\n',
  })
})
