import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { pretendPlatform } from '@drover/test/kit/cli/pretend-platform.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { useEmptyConfig } from '@drover/test/kit/cli/api-servers.ts'
import { expect, it } from 'vitest'
import { unreachableError } from './client/connect.ts'
import { urlOf } from './client/urls.ts'
import { failoverLines } from './direct/set-up-failover.ts'
import { connectError } from './ssh/ssh-errors.ts'

const SETTING = 'Privacy & Security > Local Network'

const apiError = (host: string, error: Error) =>
  unreachableError({ ...createFakeIo().profile(), url: urlOf(host, 8443) }, error)

it.each([
  { platform: 'darwin', host: '192.168.1.11', code: 'EHOSTUNREACH', isNamed: true },
  { platform: 'darwin', host: 'node-1.local', code: 'EHOSTUNREACH', isNamed: true },
  { platform: 'darwin', host: '2001:db8::11', code: 'EHOSTUNREACH', isNamed: true },
  { platform: 'darwin', host: '203.0.113.11', code: 'EHOSTUNREACH', isNamed: false },
  { platform: 'darwin', host: '192.168.1.11', code: 'ECONNREFUSED', isNamed: false },
  { platform: 'linux', host: '192.168.1.11', code: 'EHOSTUNREACH', isNamed: false },
])(
  'on $platform, $code from $host names the Local Network permission: $isNamed',
  ({ platform, host, code, isNamed }) => {
    pretendPlatform(platform)
    const reason = code === 'EHOSTUNREACH' ? 'No route to host' : 'Connection refused'
    const server = { name: 'one', urls: [urlOf(host, 6443)], check: { is: 'unreachable', reason } as const }
    const texts = [
      apiError(host, new Error(`connect ${code}`)).remedy,
      apiError(host, new AggregateError([new Error(`connect ${code}`)])).remedy,
      connectError(host, 'ssh', `ssh: connect to host ${host} port 22: ${reason}\r\n`).remedy,
      failoverLines('home', [server]).join('\n'),
    ]
    expect(texts.map((text) => text.includes(SETTING))).toEqual(texts.map(() => isNamed))
  },
)

it('drover status names the permission before it suggests restoring the coordinator', async () => {
  useEmptyConfig()
  pretendPlatform('darwin')
  const answers = { 'GET /api/v1/clusters': apiError('192.168.1.11', new Error('connect EHOSTUNREACH')) }
  const { said } = await runCliCommand(['status'], { answers })
  expect(said.err).toMatch(/Local Network[^]*drover coordinator restore/)
})
