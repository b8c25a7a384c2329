import { describe, expect, it } from 'vitest'
import { MAX_JOB_ATTEMPTS, type RetryDecision, decideJobRetry, type PendingRetry } from './retry.ts'

const AT = Date.parse('2026-11-21T12:00:00Z')
const MINUTE = 60_000
const decide = (attempts: number, waiting: PendingRetry | null, now: number): RetryDecision =>
  decideJobRetry({ at: AT, tried: { attempts, failed: true }, waiting, now })

/** Returns the minutes from seeing a failure until the retry. */
const pauseAfter = (attempts: number): number => {
  const waiting = { at: AT, attempts, since: AT }
  for (let minute = 0; minute < 1000; minute += 1)
    if (decide(attempts, waiting, AT + minute * MINUTE).is === 'due') return minute
  return Infinity
}

describe('decideJobRetry', () => {
  it('a failed job is retried after 1, 5 and 15 minutes, then hourly, up to twelve attempts', () => {
    expect(Array.from({ length: 6 }, (_, index) => pauseAfter(index + 1))).toEqual([1, 5, 15, 60, 60, 60])
    expect([pauseAfter(MAX_JOB_ATTEMPTS - 1), decide(MAX_JOB_ATTEMPTS, null, AT)]).toEqual([
      60,
      { is: 'none' },
    ])
  })

  it("doesn't retry a job that never ran or didn't fail", () => {
    expect(decideJobRetry({ at: AT, tried: null, waiting: null, now: AT })).toEqual({ is: 'none' })
    expect(
      decideJobRetry({
        at: AT,
        tried: { attempts: 1, failed: false },
        waiting: { at: AT, attempts: 1, since: 0 },
        now: AT,
      }),
    ).toEqual({ is: 'none' })
  })

  it('restarts the retry delay after an agent restart', () => {
    expect(decide(2, null, AT + 30 * MINUTE)).toEqual({
      is: 'wait',
      waiting: { at: AT, attempts: 2, since: AT + 30 * MINUTE },
    })
  })

  it.each([
    ['another try', { at: AT, attempts: 1, since: AT - 90 * MINUTE }],
    ['another planned time', { at: AT - 1, attempts: 2, since: AT - 90 * MINUTE }],
    ['a clock that was ahead', { at: AT, attempts: 2, since: AT + 1 }],
  ])("a failed job's retry delay restarts if its start time was recorded for %s", (_name, waiting) => {
    expect(decide(2, waiting, AT)).toEqual({ is: 'wait', waiting: { at: AT, attempts: 2, since: AT } })
  })

  it('a failed job is retried only once, not in a burst, when the clock jumps forward', () => {
    expect(decide(1, { at: AT, attempts: 1, since: AT }, AT * 2)).toEqual({ is: 'due' })
    expect(decide(2, { at: AT, attempts: 1, since: AT }, AT * 2)).toMatchObject({ is: 'wait' })
  })
})
