import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { makePackages, type Packages } from './make-packages.ts'
import { NOTICES_FILE } from './notices.ts'
import { emulatorCommandFor } from './verify-archive.ts'
import { nativeArch } from './arches.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const folder = mkdtempSync(join(tmpdir(), 'drover-packages-'))
afterAll(() => rmSync(folder, { recursive: true }))

const program = (name: string): string => {
  const file = join(folder, name)
  writeFileSync(file, `console.log('${name} on', process.version)\n`)
  return file
}

const installed = (name: string): string => join(root, 'packages/coordinator/node_modules', name)

const buildFor = async (arch: 'amd64' | 'arm64', output: string[] = []): Promise<Packages> =>
  makePackages({
    places: { root, cache: join(root, 'node_modules/.cache/drover-package') },
    out: join(folder, arch),
    version: '1.2.3',
    arches: [arch],
    fast: true,
    programs: {
      agent: program('agent.cjs'),
      children: program('children.cjs'),
      coordinator: program('coordinator.mjs'),
      cli: program('drover.cjs'),
      packages: { agent: [installed('ws')], children: [], coordinator: [installed('pino')], cli: [] },
    },
    say: (line) => output.push(line),
  })

describe('packages for this machine', () => {
  const arch = nativeArch()
  const top = `drover-1.2.3-linux-${arch}`
  let packages: Packages
  beforeAll(async () => {
    packages = await buildFor(arch)
    execFileSync('tar', ['-xzf', packages.archives.get(arch) ?? '', '-C', folder])
  }, 180_000)

  test('the release package contains each agent archive and lists its size and hash', () => {
    const listed: unknown = JSON.parse(readFileSync(join(folder, top, 'assets/agent-bundles.json'), 'utf8'))
    expect(listed).toEqual(packages.agents)
    for (const { file, size, sha256 } of packages.agents) {
      const bytes = readFileSync(join(folder, top, 'assets', file))
      expect(bytes.byteLength).toBe(size)
      expect(createHash('sha256').update(bytes).digest('hex')).toBe(sha256)
    }
  })

  test('the release and the agent archive each have the licence notices of what they contain', () => {
    const listed = (text: string) => [...text.matchAll(/^(\S+) [\d.]+ \(.+\)$/gm)].map(([, name]) => name)
    const agent = join(folder, top, 'assets', packages.agents[0]?.file ?? '')
    expect(listed(String(execFileSync('tar', ['-xzOf', agent, NOTICES_FILE])))).toEqual(['node', 'ws'])
    expect(listed(readFileSync(join(folder, top, NOTICES_FILE), 'utf8'))).toEqual(
      expect.arrayContaining(['node', 'sqlite', 'pino', 'preact', 'ws']),
    )
  })

  test("libatomic's notice has the GPL, GCC's exception and the place of its source", () => {
    const agent = join(folder, top, 'assets', packages.agents[0]?.file ?? '')
    expect(String(execFileSync('tar', ['-xzOf', agent, NOTICES_FILE]))).toMatch(
      /^libatomic1 [^]*Its source is at [^]*GNU GENERAL PUBLIC LICENSE[^]*GCC RUNTIME LIBRARY EXCEPTION/m,
    )
  })

  test("the release's Node loads the release's libatomic, and not this machine's", () => {
    const maps = execFileSync(join(folder, top, 'node'), ['-p', "fs.readFileSync('/proc/self/maps', 'utf8')"])
    expect(String(maps)).toContain(join(folder, top, `lib/${arch}/libatomic.so.1`))
  })

  test('./drover runs in the unpacked archive on a machine without Node', () => {
    const output = execFileSync(join(folder, top, 'drover'), { env: { PATH: '/usr/bin:/bin' } })
    expect(String(output)).toBe(`drover.cjs on ${process.version}\n`)
  })

  test('the packaged agent and coordinator run on the bundled Node, and the agent has no extra files', () => {
    const agent = join(folder, 'agent')
    execFileSync('mkdir', [agent])
    execFileSync('tar', ['-xzf', join(folder, top, 'assets', packages.agents[0]?.file ?? ''), '-C', agent])
    const run = (...argv: readonly [string, ...string[]]): string =>
      execFileSync(argv[0], argv.slice(1), { env: {}, encoding: 'utf8' })
    for (const file of ['agent.cjs', 'children.cjs'])
      expect(run(join(agent, 'node'), join(agent, file))).toBe(`${file} on ${process.version}\n`)
    expect(run(join(folder, top, 'node'), join(folder, top, 'coordinator.mjs'))).toBe(
      `coordinator.mjs on ${process.version}\n`,
    )
    expect(execFileSync('ls', [agent], { encoding: 'utf8' }).split('\n').filter(Boolean)).toEqual([
      'LICENSE',
      'LICENSE.node',
      'THIRD-PARTY-NOTICES.txt',
      'VERSION',
      'agent.cjs',
      'children.cjs',
      'drover-agent.service',
      'install.sh',
      'libatomic.so.1',
      'node',
    ])
  })
})

// The real arm64 binary runs under emulation, which proves nothing about real hardware.
describe.skipIf(emulatorCommandFor('arm64') === undefined)('packages for arm64', () => {
  test('the arm64 agent archive contains an AArch64 Node binary that starts under emulation', async () => {
    const output: string[] = []
    const { agents } = await buildFor('arm64', output)
    expect(agents.map(({ arch, compression }) => `${arch} ${compression}`)).toEqual(['arm64 gz'])
    expect(output.join('\n')).toContain(`${process.version} arm64 started`)
  }, 180_000)
})
