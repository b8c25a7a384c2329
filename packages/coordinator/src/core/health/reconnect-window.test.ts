import { expect, it } from 'vitest'
import { isInReconnectWindow } from './reconnect-window.ts'

it.each([
  ['three minutes, although no host has arrived', 10_000, 0, 179, true],
  ['no longer without arrivals', 10_000, 170, 180, false],
  ['longer while hosts arrive', 10_000, 530, 539, true],
  ['nine minutes at most', 10_000, 540, 540, false],
  ['less than a second', 10, 1, 1, false],
])('the window lasts %s (%i hosts)', (...[, hosts, arrivedS, nowS, isOpen]) => {
  const restart = { hosts, startedAt: 1e12, lastArrivalAt: 1e12 + arrivedS * 1000 }
  expect(isInReconnectWindow(restart, 1e12 + nowS * 1000)).toBe(isOpen)
})
