import { expect, it } from 'vitest'
import { halfChangedHostsOf, unansweredChangesOf } from './half-changed.ts'

it("a change is unanswered only if a host's last reboot, restart or update has no result", () => {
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

it('a host is half changed until its reboot, restart or update has succeeded, or if it has mounted a volume', () => {
  const attempts = {
    'node.drain@server#{}': { sent: 4, done: 0, failed: 4 },
    'host.reboot@finished#{}': { sent: 2, done: 1, failed: 1 },
    'host.reboot@silent#{}': { sent: 1, done: 0, failed: 0 },
    'packages.upgrade@broken#{}': { sent: 1, done: 0, failed: 1 },
    'volume.restore@target#{}': { sent: 4, done: 0, failed: 4 },
    'volume.mount@mounting#{}': { sent: 1, done: 1, failed: 0 },
  }
  expect([...halfChangedHostsOf({ attempts })]).toEqual(['silent', 'broken', 'mounting'])
})
