import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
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

test('a macOS that is too old for Node 24 is named', () => {
  expect(runOnMac('do:install:cli', '22.5.0').stderr).toContain('needs macOS 13.5 or newer')
})
