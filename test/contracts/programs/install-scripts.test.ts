import { spawnSync } from 'node:child_process'
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { renderInstaller } from '../../../packages/coordinator/src/system/assets.ts'

// Tests the install scripts up to the point where they become root. A fake `id` reports a non-root user, and
// a fake `sudo` only records its arguments.

const deploy = join(import.meta.dirname, '../../../deploy')
const KEY = `drvk1_${'a'.repeat(56)}`
const GOOD = ['--url', 'https://10.0.0.11:8443', '--key', KEY]
const fixture = { folder: '', tools: '', agent: '' }

const writeFakeTool = (name: string, body: string): void => {
  writeFileSync(join(fixture.tools, name), `#!/bin/sh\n${body}\n`)
  chmodSync(join(fixture.tools, name), 0o755)
}
beforeEach(() => {
  fixture.folder = mkdtempSync(join(tmpdir(), 'drover-scripts-'))
  fixture.tools = join(fixture.folder, 'tools')
  fixture.agent = join(fixture.folder, 'install.sh')
  mkdirSync(fixture.tools)
  writeFakeTool('id', 'echo 1000')
  // The last argument is the proxy settings file, if there is one.
  writeFakeTool(
    'sudo',
    `for last; do :; done; echo "$*" >'${fixture.folder}/sudo'; env | grep _proxy | sort >'${fixture.folder}/env'; [ ! -f "$last" ] || cat "$last" >'${fixture.folder}/proxies'; exit 3`,
  )
  const bundles = [
    { arch: 'amd64', compression: 'gz', file: 'a', size: 1, sha256: 'a'.repeat(64), path: 'a' },
  ] as const
  const installer = readFileSync(join(deploy, 'install.sh'), 'utf8')
  writeFileSync(
    fixture.agent,
    renderInstaller({ installer, bundles: bundles as never }, `sha256//${'A'.repeat(43)}=`, '1.0.0'),
  )
})
afterEach(() => rmSync(fixture.folder, { recursive: true }))

const run = (script: string, args: readonly string[], env: Readonly<Record<string, string>> = {}) => {
  const { status, stdout, stderr } = spawnSync('sh', [script, ...args], {
    encoding: 'utf8',
    env: { PATH: `${fixture.tools}:/usr/bin:/bin`, TMPDIR: fixture.folder, ...env },
    input: '',
  })
  const sudoLog = join(fixture.folder, 'sudo')
  return {
    code: status,
    stdout,
    stderr,
    sudo: existsSync(sudoLog) ? readFileSync(sudoLog, 'utf8').trim() : null,
  }
}

describe.each([
  ['install.sh', () => fixture.agent, GOOD],
  ['install-coordinator.sh', () => join(deploy, 'install-coordinator.sh'), []],
])('%s', (name, script, good) => {
  it('the install script prints help without calling sudo, even when --help follows other arguments', () => {
    for (const args of [['--help'], ['-h'], [...good, '--help'], ['--uninstall', '--help']])
      expect(run(script(), args)).toMatchObject({
        code: 0,
        stderr: '',
        sudo: null,
        stdout: expect.stringContaining(name) as string,
      })
  })

  it('the install script rejects an unknown argument without calling sudo', () => {
    for (const args of [['--nonsense'], [...good, '--nonsense'], ['--uninstall', 'word'], [...good, '']])
      expect(run(script(), args)).toMatchObject({
        code: 2,
        stdout: '',
        sudo: null,
        stderr: expect.stringContaining('unknown argument') as string,
      })
  })
})

describe('install.sh', () => {
  it('install.sh rejects repeated flags, except --url', () => {
    for (const flag of ['--key', '--pin', '--proxies']) {
      const value = flag === '--key' ? KEY : fixture.agent
      expect(run(fixture.agent, [...GOOD.slice(0, 2), flag, value, flag, value])).toMatchObject({
        code: 2,
        sudo: null,
        stderr: `drover: ${flag} is given twice\n`,
      })
    }
    expect(run(fixture.agent, [...GOOD, '--url', 'https://10.0.0.12:8443']).sudo).toContain('10.0.0.12')
  })

  it('install.sh passes proxy settings through sudo in a temporary file, and then removes the file', () => {
    const env = {
      HTTPS_PROXY: 'http://b',
      https_proxy: 'http://anna:se cret@proxy.example:3128',
      NO_PROXY: '10.0.0.0/8',
    }
    const { code, sudo } = run(fixture.agent, GOOD, env)
    expect([code, sudo?.includes('secret')]).toEqual([3, false])
    expect(readFileSync(join(fixture.folder, 'proxies'), 'utf8')).toBe(
      `HTTPS_PROXY=${env.https_proxy}\nHTTP_PROXY=\nNO_PROXY=10.0.0.0/8\n`,
    )
    expect(readdirSync(fixture.folder).toSorted()).toEqual(['env', 'install.sh', 'proxies', 'sudo', 'tools'])
  })

  it('install.sh creates no temporary file when no proxy is set or --proxies is given', () => {
    expect(run(fixture.agent, GOOD).sudo).toBe(`-- sh ${fixture.agent} ${GOOD.join(' ')}`)
    const own = join(fixture.folder, 'own')
    writeFileSync(own, 'export HTTPS_PROXY="http://proxy.example:3128"\n# mine\nno_proxy=10.0.0.0/8')
    expect(run(fixture.agent, [...GOOD, '--proxies', own]).sudo).toBe(
      `-- sh ${fixture.agent} ${GOOD.join(' ')} --proxies ${own}`,
    )
    expect(readFileSync(join(fixture.folder, 'env'), 'utf8')).toBe(
      'all_proxy=\nhttp_proxy=\nhttps_proxy=http://proxy.example:3128\nno_proxy=10.0.0.0/8\n',
    )
  })
})
