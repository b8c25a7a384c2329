import { expect, it } from 'vitest'
import { unansweredChangesOf } from './half-changed.ts'

it('a host is half changed only if its last reboot, restart or update has no result', () => {
  const attempts = {
    'host.reboot@silent#{"boot":"a"}': { sent: 1, done: 0, failed: 0 },
    'k3s.start@retried#{"role":"server"}': { sent: 0, done: 0, failed: 0 },
    'packages.upgrade@refused#{}': { sent: 1, done: 0, failed: 1 },
    'binary.install@downloading#{}': { sent: 1, done: 0, failed: 0 },
    'k3s.start@back#{"shared":1}': { sent: 1, done: 0, failed: 0 },
    'k3s.start@back#{"shared":2}': { sent: 1, done: 1, failed: 0 },
  }
  expect(Object.fromEntries(unansweredChangesOf({ attempts }))).toEqual({
    silent: 'reboot',
    retried: 'restart',
  })
})
