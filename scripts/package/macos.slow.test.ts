// Installs the CLI on an imitated Mac. It downloads the real packages for macOS, but can't run their programs.
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { createImitatedMac, type ImitatedMac } from './imitated-mac.ts'
import { ARCHES } from './arches.ts'
import { elfMachine } from './elf.ts'

const work = mkdtempSync(join(tmpdir(), 'drover-macos-'))
afterAll(() => rmSync(work, { recursive: true }))

const hasBsdtar = existsSync('/usr/bin/bsdtar')
if (!hasBsdtar) process.stderr.write("\nSKIPPED: the imitated Mac needs Debian's libarchive-tools\n")

describe.skipIf(!hasBsdtar).each(['arm64', 'x64'] as const)('on an imitated Mac with %s', (cpu) => {
  let mac: ImitatedMac
  const run = (command: string, ...args: readonly string[]) =>
    spawnSync(command, args, { cwd: mac.clone, env: mac.env, encoding: 'utf8' })
  const installed = (path: string): string => join(mac.home, '.local/share/drover', path)

  beforeAll(() => {
    const folder = join(work, `a ${cpu} user`)
    mkdirSync(folder)
    mac = createImitatedMac(folder, cpu)
  }, 120_000)

  test('npm run install:cli installs a drover command that runs on the Node for macOS', () => {
    const result = run('npm', 'run', 'install:cli')
    expect(result).toMatchObject({
      status: 0,
      stdout: expect.stringContaining('add it to ~/.zshrc') as string,
    })
    expect(globSync('node_modules/.pnpm/*linux*', { cwd: mac.clone })).toEqual([])
    expect(result.stderr).not.toMatch(/warning/i)
    expect(readFileSync(installed('node'), 'utf8')).toMatch(new RegExp(`Mach-O .*node-.*darwin-${cpu}`))
    expect(run(join(mac.home, '.local/bin/drover'), '--version').stdout).toBe(
      readFileSync(installed('VERSION'), 'utf8'),
    )
  }, 900_000)

  test.each(['amd64', 'arm64'] as const)(
    'its release has Node and SQLite for Linux on %s',
    (arch) => {
      const version = readFileSync(installed('VERSION'), 'utf8').trim()
      const archive = installed(`assets/drover-agent-${version}-linux-${arch}.tar.gz`)
      const node = execFileSync('tar', ['-xzOf', archive, 'node'], { maxBuffer: Infinity })
      const sqlite = readFileSync(installed(`sqlite-linux-${ARCHES[arch].node}.node`))
      expect([elfMachine(node), elfMachine(sqlite)]).toEqual([ARCHES[arch].elf, ARCHES[arch].elf])
    },
    120_000,
  )
})
