import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, onTestFinished, test } from 'vitest'
import { macNodeOptions } from './package/imitated-mac.ts'

const runOnMac = (script: string, kernel?: string) =>
  spawnSync(process.execPath, [fileURLToPath(new URL('run.mjs', import.meta.url)), 'run', script], {
    // Without npm on the PATH, a broken check can't install anything into this clone.
    env: { PATH: '/none', NODE_OPTIONS: macNodeOptions('arm64', kernel) },
    encoding: 'utf8',
  })

test('on a Mac, a script that needs Linux is refused before anything is installed', () => {
  const { status, stderr } = runOnMac('do:demo')
  expect(stderr).toMatch(/npm run demo needs Linux.*virtual machine[^]*npm run install:cli/)
  expect(status).toBe(1)
})

test('a macOS that is too old for Node 26 is named', () => {
  expect(runOnMac('do:install:cli', '22.5.0').stderr).toContain('needs macOS 13.5 or newer')
})

test.each(['run.mjs', 'prepare.mjs'])(
  '%s gives an older Node one line, before it installs anything',
  (name) => {
    const imitate = "Object.defineProperty(process.versions,'node',{value:'24.21.0'})"
    const args = [`--import=data:text/javascript,${imitate}`, join(import.meta.dirname, name)]
    expect(spawnSync(process.execPath, args, { env: { PATH: '/none' }, encoding: 'utf8' })).toMatchObject({
      status: 1,
      stdout: '',
      stderr: expect.stringMatching(/^Drover needs Node.js 26 or newer, .*nodejs.org\n$/) as string,
    })
  },
)

/** Runs `install:cli` in an empty clone with these extra files, and returns the arguments that pnpm got. */
const pnpmArgumentsIn = (extraFiles: readonly string[]): string => {
  const root = mkdtempSync(join(tmpdir(), 'drover-run-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const write = (path: string, text = '#!/bin/sh\necho "$@"\n'): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), text, { mode: 0o755 })
  }
  const system = `${process.platform}-${process.arch}`
  const programs = [
    'npm',
    `toolchain/node_modules/@pnpm/exe.${system}/pnpm`,
    `node_modules/node-${system}/bin/node`,
  ]
  const manifests = ['.', 'scripts', 'test', 'toolchain', 'packages/cli'].map(
    (folder) => `${folder}/package.json`,
  )
  const locks = ['pnpm-lock.yaml', 'pnpm-workspace.yaml', 'toolchain/package-lock.json']
  for (const path of [...programs, ...manifests, ...locks, ...extraFiles]) write(path)
  for (const name of ['run.mjs', 'require-node.mjs'])
    write(`scripts/${name}`, readFileSync(new URL(name, import.meta.url), 'utf8'))
  return spawnSync(process.execPath, ['scripts/run.mjs', 'run', 'do:install:cli'], {
    cwd: root,
    env: { PATH: root },
    encoding: 'utf8',
  }).stdout
}

test('install:cli skips the development tools, but never removes them from a clone', () => {
  expect(pnpmArgumentsIn([])).toContain('install --frozen-lockfile --prod')
  expect(pnpmArgumentsIn(['node_modules/.bin/vitest'])).toContain('install --frozen-lockfile\n')
})
