import { spawnSync } from 'node:child_process'
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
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

describe("install.sh's handling of existing files", () => {
  /** Runs shell code after the installer's functions, with its folders inside the fixture's. */
  const runFunctions = (code: string): string => {
    const script = join(fixture.folder, 'functions.sh')
    const folders = `cd '${fixture.folder}'; CONFIG_DIR=config STATE_DIR=state`
    writeFileSync(
      script,
      readFileSync(fixture.agent, 'utf8').replace(/^main "\$@"$/m, () => `${folders}\n${code}`),
    )
    const { code: exitCode, stdout, stderr } = run(script, [])
    expect([exitCode, stderr]).toEqual([0, ''])
    return stdout
  }
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(fixture.folder, path)), { recursive: true })
    writeFileSync(join(fixture.folder, path), text)
  }
  const writeState = (): void => {
    for (const path of ['snapshots/a/state.db', 'backups/b', 'volume-backups/c', 'keys/node.json'])
      write(`state/${path}`, 'data')
  }

  it('with --keep-k3s, the uninstall keeps and names the snapshots and the copies of backups', () => {
    writeState()
    const output = runFunctions('KEEP_K3S=yes; remove_state')
    expect(readdirSync(join(fixture.folder, 'state'))).toEqual(['backups', 'snapshots', 'volume-backups'])
    expect(readFileSync(join(fixture.folder, 'state/snapshots/a/state.db'), 'utf8')).toBe('data')
    expect(output.match(/state\/\S+/g)).toEqual(['state/backups', 'state/snapshots', 'state/volume-backups'])
  })

  it.each([
    ['yes', ['a']],
    ['no', []],
  ])('with KEEP_K3S=%s, the snapshots behind a link are then %j', (keep, left) => {
    write('disk/a/state.db', 'data')
    write('state/keys/node.json', 'key')
    symlinkSync('../disk', join(fixture.folder, 'state/snapshots'))
    runFunctions(`KEEP_K3S=${keep}; remove_state`)
    expect(readdirSync(join(fixture.folder, 'disk'))).toEqual(left)
  })

  it('without --keep-k3s, the uninstall removes all state', () => {
    writeState()
    runFunctions('KEEP_K3S=no; remove_state')
    expect(existsSync(join(fixture.folder, 'state'))).toBe(false)
  })

  it("in a linked state folder, the uninstall leaves no secret, and keeps the user's files", () => {
    const own = [
      'secret-masks',
      'node-password',
      'coordinator-watch.json',
      'drill',
      'restic',
      'volume-backups',
    ]
    for (const name of [...own, 'photos']) write(`disk/${name}`, 'data')
    symlinkSync('disk', join(fixture.folder, 'state'))
    runFunctions('KEEP_K3S=no; remove_state')
    expect(readdirSync(join(fixture.folder, 'disk'))).toEqual(['photos'])
  })

  const newConfig = (): unknown => JSON.parse(runFunctions('URLS=https://new KEY=k PIN=p; config_text'))
  const CONFIG = { urls: ['https://new'], key: 'k', pin: 'p' }

  it.each([0, 2])('a new agent.json keeps the mirror of one that is indented by %i', (indent) => {
    const releaseBase = 'http://10.0.0.1:8080/k3s%20releases'
    write('config/agent.json', JSON.stringify({ releaseBase, urls: ['https://old'] }, null, indent))
    expect(newConfig()).toEqual({ ...CONFIG, releaseBase })
  })

  it.each(['', '{"releaseBase": "file:///etc"}', String.raw`{"releaseBase": "http://a\"}`])(
    'a new agent.json takes nothing from the damaged file %j',
    (text) => {
      write('config/agent.json', text)
      expect(newConfig()).toEqual(CONFIG)
    },
  )

  it('the first agent.json has no mirror', () => expect(newConfig()).toEqual(CONFIG))
})
