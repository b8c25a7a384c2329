import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { afterEach, expect, it, vi } from 'vitest'
import { CliError } from '../cli-error.ts'
import { readProfile } from '../client/profile.ts'
import { runCli } from '../program.ts'

afterEach(() => void vi.unstubAllEnvs())

const HEALTH = { status: 'ok', version: '0.5.0', epoch: 1, hosts: 0, online: 0, database: 'ok' }

it("`drover version` prints the coordinator's version too", async () => {
  const { said } = await runCliCommand(['version'], { answers: { 'GET /api/v1/health': HEALTH } })
  expect(said.out).toMatch(/^Client: \S+\nCoordinator: 0\.5\.0 at https:\/\/10\.0\.0\.1:8443\n$/)
})

it('`drover version` succeeds without a profile', async () => {
  vi.stubEnv('DROVER_PROFILE', '/nonexistent/profile.json')
  const io = createFakeIo()
  expect(await runCli(['version'], { ...io, profile: readProfile })).toBe(0)
  expect(io.said.out).toContain('Coordinator: none')
})

it("`drover version` prints its own version and fails if the coordinator can't be reached", async () => {
  const answers = { 'GET /api/v1/health': new CliError(1, "can't reach the coordinator") }
  const { code, said } = await runCliCommand(['version', '-o', 'json'], { answers })
  expect([code, JSON.parse(said.out)]).toEqual([
    1,
    { client: { version: expect.any(String) as string }, coordinator: null },
  ])
})
