import { useEmptyConfig } from '@drover/test/kit/cli/api-servers.ts'
import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { createTestSession } from '@drover/test/kit/cli/folder-host.ts'
import { beforeEach, expect, it, vi } from 'vitest'
import { asProblem } from '../cli-error.ts'
import { unreachableError } from '../client/connect.ts'
import { readProfile, writeProfile } from '../client/profile.ts'
import { fleetFolderOf, rememberHosts } from '../direct/known-fleet.ts'
import { parseDestination } from '../ssh/destination.ts'
import type { SshClient, SshConnection } from '../ssh/ssh-client.ts'
import { HostKeyChangedError } from '../ssh/ssh-errors.ts'
import { reachSurvivors } from './known-hosts.ts'
import { recoverCoordinator } from './restore.ts'

beforeEach(useEmptyConfig)

const profile = createFakeIo().profile()
const createSession = (connect: SshClient['connect']) => {
  const io = createFakeIo({
    answers: { 'GET /api/v1/health': unreachableError(profile, new Error('refused')) },
  })
  return { io, session: { ...createTestSession(io), ssh: { connect, close: () => undefined } } }
}

it("doesn't try the saved login of a lost host, and gives the advice for another one's changed key", async () => {
  writeProfile(profile)
  const names = ['one', 'two']
  const hosts = names.map((name) => ({
    name,
    ssh: parseDestination(`root@${name}`),
    hostname: name,
    addresses: [],
  }))
  rememberHosts(fleetFolderOf(profile), hosts, names)
  const connect = vi.fn<SshClient['connect']>(() =>
    Promise.reject(new HostKeyChangedError(1, 'changed', { remedy: 'Check the fingerprint.' })),
  )
  const { io, session } = createSession(connect)
  await recoverCoordinator(session, [], { advertise: [], lost: ['one'] }).catch(asProblem)
  expect(connect.mock.calls.map(([{ text }]) => text)).toEqual(['root@two'])
  expect(io.said.out).toContain('  changed\n    Check the fingerprint.\n')
})

it("doesn't wait for the clock of a freshly installed machine", async () => {
  const stdout = ['access=root', 'fact time=1', 'fact uptime=20', 'fact end=yes'].join('\n')
  const login = {
    label: 'one',
    run: async () => ({ code: 0, stdout, stderr: '' }),
  } as unknown as SshConnection
  const { io, session } = createSession(async () => login)
  await reachSurvivors(session, [parseDestination('one')])
  expect(io.said.out).not.toContain('NTP')
})

it('without a profile, the error names the command that restores a lost coordinator', async () => {
  const error = await Promise.resolve()
    .then(() => readProfile())
    .catch(asProblem)
  expect(error).toMatchObject({
    remedy: expect.stringContaining('drover coordinator restore root@HOST') as string,
  })
})
