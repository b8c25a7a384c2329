import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { makeNpmFolder } from './npm-folder.ts'
import { nativeArch } from './arches.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const folder = mkdtempSync(join(tmpdir(), 'drover-npm-'))
afterAll(() => rmSync(folder, { recursive: true }))

type Manifest = { readonly version: string; readonly scripts: Readonly<Record<string, string>> }
const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as Manifest

/** Runs a command as a user's shell would, inheriting only PATH from the environment. */
const run = (command: string, args: readonly string[], env: Readonly<Record<string, string>> = {}): string =>
  execFileSync(command, args, {
    cwd: folder,
    env: { PATH: process.env['PATH'], HOME: folder, ...env },
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'pipe'],
  })

describe('the root package.json', () => {
  test('the root package.json declares no dependencies for npm to resolve or download', () => {
    for (const field of ['dependencies', 'devDependencies', 'optionalDependencies', 'peerDependencies'])
      expect(manifest).not.toHaveProperty(field)
  })

  test('the root package.json has no install scripts', () => {
    for (const name of ['preinstall', 'install', 'postinstall'])
      expect(manifest.scripts).not.toHaveProperty(name)
  })
})

describe('the npm package', () => {
  const bin = join(folder, 'prefix/bin')
  beforeAll(async () => {
    const repository = join(folder, 'repository')
    mkdirSync(join(repository, 'dist'), { recursive: true })
    await makeNpmFolder({
      places: { root, cache: join(root, 'node_modules/.cache/drover-package') },
      out: join(repository, 'dist'),
      version: manifest.version,
      arches: [nativeArch()],
      packing: 'fast',
      say: () => undefined,
    })
    for (const path of ['package.json', 'deploy/npm'])
      cpSync(join(root, path), join(repository, path), { recursive: true })
    run('npm', ['pack', '--ignore-scripts', '--silent', repository])
    run('npm', [
      'install',
      '--offline',
      '--global',
      '--prefix',
      join(folder, 'prefix'),
      `drover-${manifest.version}.tgz`,
    ])
  }, 180_000)

  test('the npm package installs offline and runs on its bundled Node', () => {
    const env = { PATH: '/usr/bin:/bin' }
    expect(run(join(bin, 'drover'), ['--version'], env)).toBe(`${manifest.version}\n`)
    expect(run(join(bin, 'drover-coordinator'), ['--version'], env)).toBe(`${manifest.version}\n`)
    const programs = join(folder, 'prefix/lib/node_modules/drover/dist/npm')
    expect(run(join(programs, 'node'), ['--version'])).toBe(`${process.version}\n`)
  })

  test('the npm package has the licences of Node and of the packages in every program', () => {
    const programs = join(folder, 'prefix/lib/node_modules/drover/dist/npm')
    expect(readFileSync(join(programs, 'LICENSE.node'), 'utf8')).toContain('Node.js is licensed')
    const notices = readFileSync(join(programs, 'THIRD-PARTY-NOTICES.txt'), 'utf8')
    for (const name of ['fastify', 'js-yaml', 'commander', 'node-cron', 'systeminformation', 'preact'])
      expect(notices).toContain(`\n${name} `)
  })

  test.each(['install', 'serve', 'init', 'recover', 'backup', 'promote'])(
    '`drover-coordinator %s --help` prints help and changes nothing',
    (command) => {
      const home = join(folder, 'untouched')
      expect(run(join(bin, 'drover-coordinator'), [command, '--help'], { DROVER_HOME: home })).toContain(
        `drover-coordinator ${command} `,
      )
      expect(existsSync(home)).toBe(false)
      expect(existsSync(join(folder, '--help'))).toBe(false)
    },
  )

  test('the npm package includes SQLite, so `drover-coordinator init` works', () => {
    const output = run(join(bin, 'drover-coordinator'), ['init', '--advertise', 'https://10.0.0.11:8443'], {
      DROVER_HOME: join(folder, 'home'),
    })
    expect(JSON.parse(output)).toMatchObject({ url: 'https://10.0.0.11:8443' })
  })

  test('`drover` prints how to fix an npm installation that was made with --ignore-scripts', () => {
    rmSync(join(folder, 'prefix/lib/node_modules/drover/dist'), { recursive: true })
    expect(() => run(join(bin, 'drover'), ['--version'])).toThrow('--ignore-scripts=false')
  })
})
