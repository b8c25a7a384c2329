import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FAKE_ADMIN_TOKEN } from '@drover/test/kit/cli/fake-io.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { CliError } from '../cli-error.ts'

const fixture = { folder: '' }
beforeEach(() => {
  fixture.folder = mkdtempSync(join(tmpdir(), 'rotate-'))
  vi.stubEnv('DROVER_PROFILE', join(fixture.folder, 'profile.json'))
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(fixture.folder, { recursive: true, force: true })
})

const LOGIN = {
  url: 'https://c:8443',
  pin: 'p',
  key: 'k',
  fingerprint: 'f',
  token: 'drvp1_new',
  access: FAKE_ADMIN_TOKEN,
}
const ROTATE = 'POST /api/v1/access/own/rotation'
const REVOKE = 'DELETE /api/v1/access/own'
const written = (): unknown => JSON.parse(readFileSync(join(fixture.folder, 'profile.json'), 'utf8'))

it('`drover rotate token` saves the new token before revoking the old one', async () => {
  const answers = { [ROTATE]: LOGIN, [REVOKE]: FAKE_ADMIN_TOKEN }
  const { code, said: message, sent } = await runCliCommand(['rotate', 'token'], { answers })
  expect([code, sent]).toEqual([0, [ROTATE, REVOKE]])
  expect(message.out).toContain('role admin, for the next 365 d')
  expect(written()).toMatchObject({ token: 'drvp1_new' })
})

it('`drover rotate token` keeps the new token when revoking the old one fails', async () => {
  const answers = { [ROTATE]: LOGIN, [REVOKE]: new CliError(1, "can't reach the coordinator") }
  expect((await runCliCommand(['rotate', 'token'], { answers })).code).toBe(1)
  expect(written()).toMatchObject({ token: 'drvp1_new' })
})

it('`drover rotate certificates` requires a cluster name, and `drover rotate token` rejects one', async () => {
  const without = await runCliCommand(['rotate', 'certificates'])
  expect([without.code, without.said.err]).toEqual([
    2,
    expect.stringContaining('drover rotate certificates CLUSTER'),
  ])
  expect((await runCliCommand(['rotate', 'token', 'home'])).code).toBe(2)
})
