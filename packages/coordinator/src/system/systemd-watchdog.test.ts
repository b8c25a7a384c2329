import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { startSystemdWatchdog } from './systemd-watchdog.ts'

const fixture = { folder: '', said: '' }
beforeEach(() => {
  fixture.folder = mkdtempSync(join(tmpdir(), 'drover-watchdog-'))
  fixture.said = join(fixture.folder, 'said')
  writeFileSync(join(fixture.folder, 'systemd-notify'), `#!/bin/sh\necho "$*" >>${fixture.said}\n`)
  chmodSync(join(fixture.folder, 'systemd-notify'), 0o755)
  vi.stubEnv('PATH', `${fixture.folder}:${process.env['PATH'] ?? ''}`)
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(fixture.folder, { recursive: true })
})

it('enables and feeds the watchdog when running under systemd', async () => {
  const stop = startSystemdWatchdog({ NOTIFY_SOCKET: '/run/systemd/notify' })
  await expect
    .poll(() => (existsSync(fixture.said) ? readFileSync(fixture.said, 'utf8') : ''), { timeout: 20_000 })
    .toBe('WATCHDOG_USEC=180000000 WATCHDOG=1\n')
  stop()
})

it('starts no watchdog timer outside systemd', () => {
  const timers = vi.spyOn(globalThis, 'setInterval')
  startSystemdWatchdog({})()
  expect(timers).not.toHaveBeenCalled()
})
