import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SAMPLE_IDS } from '@drover/test/kit/cli/fixtures.ts'
import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { buildProgram } from './program.ts'

// Not covered yet: coordinator keys and URLs as flags (partly), --debug, --timeout, and a clock that is a
// year off. The shell's environment has no effect on these tests: no proxy, locale or file in the working
// directory is read.
const fixture = {} as { folder: string }
const SPEC = 'cluster: home\n'
beforeAll(() => {
  fixture.folder = mkdtempSync(join(tmpdir(), 'drover-cli-'))
  writeFileSync(join(fixture.folder, 'spec.yaml'), SPEC)
  writeFileSync(join(fixture.folder, 'empty.yaml'), '\n')
  writeFileSync(join(fixture.folder, 'large.yaml'), '')
  truncateSync(join(fixture.folder, 'large.yaml'), 1_073_741_824)
  symlinkSync('loop.yaml', join(fixture.folder, 'loop.yaml'))
  execFileSync('mkfifo', [join(fixture.folder, 'fifo.yaml')])
})
afterAll(() => rmSync(fixture.folder, { recursive: true, force: true }))
const file = (name: string): string => (name.startsWith('/') ? name : join(fixture.folder, name))

const HOSTILE = ['--all', '$(reboot)', '`id`', ';rm -rf /', 'a\nb', 'A', '..', 'a'.repeat(100), '']

describe('an invalid command line exits with 2, prints to standard error and sends no request', () => {
  const cases: readonly (readonly string[])[] = [
    [],
    ['gett'],
    ['ge'],
    ['get'],
    ['get', 'everything'],
    ['get', 'members', 'home', 'more'],
    ['get', 'hosts', '--wide'],
    ['get', 'hosts', '-o'],
    ['get', 'hosts', '-o', 'xml'],
    ['get', 'hosts', '--output='],
    ['get', 'hosts', '-o', 'json', '-o', 'yaml'],
    ['logs', 'node-1', '--unit', 'k3s', '--unit', 'k3s-agent'],
    ['get', '--', '--hosts'],
    ...[
      'describe host',
      'describe cluster',
      'logs',
      'status',
      'kubeconfig',
      'remove host',
      'remove token',
      'delete cluster',
      'approve host',
      'snapshot create',
      'restore',
      'get snapshots',
      'get jobs',
    ].flatMap((verb) => HOSTILE.map((name) => [...verb.split(' '), name])),
    ['remove', 'token', 'node-1'],
    ['approve', 'fc-1'],
    ['approve', 'host'],
    ['approve', SAMPLE_IDS.forecast, 'node-1'],
    ['status', '--watch', '-o', 'yaml'],
    ['cancel', 'run-1'],
    ['retry', '../runs'],
    ['snapshot', 'home'],
    ['snapshot', 'delete'],
    ['snapshot', 'create', 'home', 'name'],
    ['snapshot', 'delete', 'home'],
    ['snapshot', 'delete', 'home', '../x'],
    ['restore', 'home'],
    ['restore', 'home', '--latest', '--snapshot', 'x'],
    ['restore', 'home', '--snapshot', '..'],
    ['get', 'tokens', '--cluster', 'home'],
    ['status', '--watch', '--check'],
    ['status', '-o', 'yaml'],
    ['plan', '-f', 'x', '-o', 'wide'],
    ...['0', '-1', '1e9', '5 minutes', 'NaN', '', '1.5', '1001'].map((count) => [
      'join-command',
      '--count',
      count,
    ]),
    ...['0', '-1m', '1e9', '5 minutes', 'NaN', '31d', '2d', '30'].map((time) => [
      'join-command',
      '--for',
      time,
    ]),
    ['join-command', '--cidr', '10.0.0.0/33'],
    ['join-command', '--label', 'nothing'],
    ['join-command', '--label', 'a=b c'],
    ['join-command', '--role', 'king'],
    ...['0', '-1', '1000', 'all', ''].map((lines) => ['logs', 'node-1', '-n', lines]),
    ...[
      '10.0.0.1:port',
      'https://me:secret@10.0.0.1',
      'ftp://10.0.0.1',
      'https://fd00::1:8443',
      'https://10.0.0.1 ',
      'http://10.0.0.1',
      `https://${'a'.repeat(10_240)}`,
      'https://a/b',
      'https://a?b',
    ].map((url) => ['init', '--advertise', url]),
    ['init'],
    ['artifacts', 'import', '/etc/hostname'],
    ['artifacts', 'import', '/etc/hostname', '--version', 'latest'],
    ['artifacts', 'drop', 'x', '--version', 'v1.36.2+k3s1'],
    ['artifacts', 'import', '/nowhere', '--version', 'v1.36.2+k3s1'],
    ['completion', 'tcsh'],
    ['artifacts', 'import', '/etc/hostname', '--version', 'v1.36.2+k3s1'],
    ['artifacts', 'import', '/etc/hostname', '--version', 'v1.36.2+k3s1', '--kind', 'images'],
  ]
  it.each(cases.map((argv) => ({ argv, name: JSON.stringify(argv).slice(0, 90) })))(
    'the invalid command line $name exits with 2 and sends no request',
    async ({ argv }) => {
      const { code, sent, said: message } = await runCliCommand(argv)
      expect({ code, sent, out: message.out }).toEqual({ code: 2, sent: [], out: '' })
      expect(message.err).not.toBe('')
    },
  )

  it.each(['nothing.yaml', '/', '/dev/zero', 'fifo.yaml', 'loop.yaml', 'large.yaml', 'empty.yaml', '-'])(
    '`drover plan` rejects %s as the spec file and sends no request',
    async (name) => {
      const { code, sent } = await runCliCommand(['plan', '-f', name === '-' ? name : file(name)])
      expect([code, sent]).toEqual([2, []])
    },
  )

  it('the CLI rejects a token in its arguments without echoing the token', async () => {
    const secret = `drvp1_${'a'.repeat(10)}_${'b'.repeat(52)}_cccc`
    for (const argv of [
      ['login', '--token', secret],
      ['login', `--token=${secret}`],
      ['get', secret],
    ]) {
      const { code, said: message } = await runCliCommand(argv)
      expect([code, message.err.includes(secret), message.err.includes('drover login')]).toEqual([
        2,
        false,
        true,
      ])
    }
  })

  it('the CLI suggests the closest command or option for a typo', async () => {
    expect((await runCliCommand(['gett'])).said.err).toContain('Did you mean get?')
    expect((await runCliCommand(['get', 'hosts', '--outptu', 'json'])).said.err).toContain('--output')
  })
})

describe('help', () => {
  it('every command prints its help and exits with 0', async () => {
    for (const command of ['', ...(await buildProgram(createFakeIo())).commands.map((one) => one.name())]) {
      const {
        code,
        said: message,
        sent,
      } = await runCliCommand([...(command === '' ? [] : [command]), '--help'])
      expect({ command, code, sent, usage: message.out.startsWith('Usage: drover') }).toEqual({
        command,
        code: 0,
        sent: [],
        usage: true,
      })
    }
    expect((await runCliCommand(['describe', 'host', '-h'])).code).toBe(0)
    expect((await runCliCommand(['--version'])).code).toBe(0)
  })
})
