import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { feedWatchdog } from './feed-watchdog.ts'

const held = { folder: '', said: '' }
beforeEach(() => {
  held.folder = mkdtempSync(join(tmpdir(), 'drover-watchdog-'))
  held.said = join(held.folder, 'said')
  writeFileSync(join(held.folder, 'systemd-notify'), `#!/bin/sh\necho "$*" >>${held.said}\n`)
  chmodSync(join(held.folder, 'systemd-notify'), 0o755)
  vi.stubEnv('PATH', `${held.folder}:${process.env['PATH'] ?? ''}`)
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(held.folder, { recursive: true })
})

it('enables and feeds the watchdog when running under systemd', async () => {
  const stop = feedWatchdog({ NOTIFY_SOCKET: '/run/systemd/notify' })
  await expect
    .poll(() => (existsSync(held.said) ? readFileSync(held.said, 'utf8') : ''), { timeout: 20_000 })
    .toBe('WATCHDOG_USEC=180000000 WATCHDOG=1\n')
  stop()
})

it('starts no watchdog timer outside systemd', () => {
  const timers = vi.spyOn(globalThis, 'setInterval')
  feedWatchdog({})()
  expect(timers).not.toHaveBeenCalled()
})
