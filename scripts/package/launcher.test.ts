import { execFileSync, spawnSync } from 'node:child_process'
import {
  chownSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { MIN_CLI_NODE } from '../bundle/cli-node.ts'
import { nativeArch } from './arches.ts'

const work = realpathSync(mkdtempSync(join(tmpdir(), 'drover-launcher-')))
afterAll(() => rmSync(work, { recursive: true }))

const script = (path: string, text: string): string => {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  return path
}

const fakeNode = (path: string, version: string): string =>
  script(path, `[ "$1" = --version ] && echo ${version} || printf '%s|' ${version} "$@"`)

/** A release whose agent archive has a Node, and a PATH with the user's Node in front of the system's. */
const machine = (system: 'Linux' | 'Darwin', ownNode: string) => {
  const home = mkdtempSync(join(work, 'a user '))
  const release = join(home, 'release')
  const bin = join(home, 'bin')
  cpSync(new URL('../../deploy/launcher.sh', import.meta.url), join(release, 'drover'))
  writeFileSync(join(release, 'drover.cjs'), '')
  mkdirSync(join(release, 'assets'))
  fakeNode(join(home, 'node'), 'v26.99.0')
  execFileSync('tar', ['-czf', `release/assets/drover-agent-1-linux-${nativeArch()}.tar.gz`, 'node'], {
    cwd: home,
  })
  fakeNode(join(bin, 'node'), ownNode)
  if (system === 'Darwin') script(join(bin, 'uname'), '[ "$1" = -s ] && echo Darwin || echo arm64')
  symlinkSync('release/drover', join(home, 'link'))
  symlinkSync(join(home, 'link'), join(bin, 'drover'))
  const run = (args: readonly string[], env: Readonly<Record<string, string>> = {}) =>
    spawnSync('drover', args, { env: { PATH: `${bin}:/usr/bin:/bin`, ...env }, encoding: 'utf8' })
  return { home, release, run }
}

test("through two symlinks, the launcher runs the user's Node and passes the arguments unchanged", () => {
  const { release, run } = machine('Darwin', `v${MIN_CLI_NODE}`)
  expect(run(['a b', '', '$HOME*']).stdout).toBe(
    `v${MIN_CLI_NODE}|--min-semi-space-size=16|${release}/drover.cjs|a b||$HOME*|`,
  )
})

test.each(['v8.17.0', 'v20.19.0', 'v24.21.0', 'v25.9.0'])(
  'on macOS, Node %s is refused with advice',
  (old) => {
    const { status, stderr } = machine('Darwin', old).run([])
    expect(status).toBe(1)
    expect(stderr).toMatch(`needs Node.js ${MIN_CLI_NODE} or newer`)
    expect(stderr).toMatch(`bin/node is ${old}.\nInstall it with "brew install node"`)
  },
)

test('on Linux, the Node in the agent archive replaces one that is too old', () => {
  expect(machine('Linux', 'v18.19.0').run([]).stdout).toMatch(/^v26.99.0\|/)
})

test("a release's Node that doesn't run on this machine is passed over", () => {
  const { release, run } = machine('Darwin', 'v26.0.0')
  script(join(release, 'node'), 'exit 126')
  expect(run([]).stdout).toMatch(/^v26.0.0\|/)
})

test.each([
  ['glibc 2.36', 32, 'This is a 32-bit system. Install a 64-bit one'],
  ['glibc 2.27', 64, 'This system has glibc 2.27, and Node.js needs 2.28'],
])('with %s and %d bits, the launcher names the cause and unpacks nothing', (glibc, bits, cause) => {
  const { home, release, run } = machine('Linux', 'v18.19.0')
  script(join(home, 'bin/getconf'), `[ "$1" = LONG_BIT ] && echo ${String(bits)} || echo ${glibc}`)
  expect(run([]).stderr).toContain(cause)
  expect(run(['--bundled-node']).stderr).toContain(cause)
  expect(existsSync(join(release, 'node'))).toBe(false)
  expect(run([], { DROVER_NODE: fakeNode(join(home, 'own'), 'v27.0.0') }).status).toBe(0)
})

test('DROVER_NODE comes first, and a wrong one is an error', () => {
  const { home, run } = machine('Linux', 'v26.0.0')
  expect(run([], { DROVER_NODE: fakeNode(join(home, 'other'), 'v27.0.0') }).stdout).toMatch(/^v27.0.0\|/)
  expect(run([], { DROVER_NODE: join(home, 'none') }).stderr).toContain('none) is not Node.js')
})

test("the compile cache is in the user's own cache folder, and never in another user's", () => {
  const { home, run } = machine('Darwin', 'v26.0.0')
  script(
    join(home, 'bin/node'),
    '[ "$1" = --version ] && echo v26.0.0 || printf %s "${DROVER_COMPILE_CACHE:-}"',
  )
  expect(run([], { HOME: home }).stdout).toBe(`${home}/.cache/drover/compile-cache`)
  const foreign = process.getuid?.() === 0 ? home : '/'
  if (foreign === home) chownSync(home, 1234, 1234)
  expect(run([], { HOME: foreign }).stdout).toBe('')
})
