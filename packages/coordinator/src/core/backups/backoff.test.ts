import { expect, it } from 'vitest'
import { type BackupAttempts, countFailure, isRetryDue } from './backoff.ts'

it.each([
  ['coordinator', [60, 300, 900, 3600, 3600]],
  ['refused', [3600, 14_400, 43_200, 86_400, 86_400]],
  ['target', [5, 10, 20, 40, 80, 160, 300, 300]],
  ['host', [15, 60, 240, 960, 3600, 3600]],
  ['standby', [30, 30]],
] as const)('a transfer of the kind %s is retried after %j seconds', (kind, delays) => {
  let attempts: BackupAttempts | undefined
  expect(isRetryDue(kind, attempts, 0)).toBe(true)
  for (const seconds of delays) {
    attempts = countFailure(attempts, 7)
    const dueAt = 7 + seconds * 1000
    expect([isRetryDue(kind, attempts, dueAt - 1), isRetryDue(kind, attempts, dueAt)]).toEqual([false, true])
  }
  const lastMs = Math.max(...delays) * 1000
  expect([lastMs - 1, lastMs].map((now) => isRetryDue(kind, { failed: 50, at: 0 }, now))).toEqual([
    false,
    true,
  ])
})

it('a retry is due at once after the clock was set back', () => {
  expect(isRetryDue('host', { failed: 1, at: 86_400_000 }, 0)).toBe(true)
})
