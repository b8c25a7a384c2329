import { DAY_MS, HOUR_MS } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import type { BackupRecord } from './backup-record.ts'
import { nextBackupOf, scheduleStampFor } from './claim-schedule.ts'
import { expiredBackupsOf } from './expiry.ts'
import { stampFor } from './history.ts'
import { backupBeforeLoss } from './shrinking.ts'

const MB = 1e6
const QUARTER_MS = HOUR_MS / 4
const nextTimeAfter = ({ at }: BackupRecord, own?: string) => {
  const interval = own === undefined ? 6 * HOUR_MS : QUARTER_MS
  return (Math.floor(at / interval) + 1) * interval
}

type Options = { schedule?: string; days: number; change?: (at: number) => object }

/** Makes each backup when it is due, and expires the others. */
const simulate = ({ schedule, days, change }: Options) => {
  const policy = { schedule, dailyBudgetBytes: 5000 * MB, nextTimeAfter }
  const retention = { last: 8, daily: 5 }
  let history: BackupRecord[] = []
  let made = 0
  for (let at = 0; at <= days * DAY_MS; at = nextBackupOf(history, policy).at) {
    const common = { claimUid: '1', volume: 'pv', mode: 'pause' as const, pause: { ms: 5 } }
    const backup = { ...common, snapshot: String(at), at, bytes: 100 * MB, addedBytes: MB, ...change?.(at) }
    history.unshift({
      ...backup,
      ...stampFor(backup, history, 1),
      ...scheduleStampFor(backup, history, policy),
    })
    const expired = expiredBackupsOf(history, { retention, grace: null, now: at, incomplete: new Set() })
    history = history.filter((one) => !expired.includes(one))
    made += 1
  }
  return { history, made, times: history.map(({ at }) => at), ...nextBackupOf(history, policy) }
}

describe("a claim's own schedule", () => {
  it('keeps every backup that the general schedule would, and thins the others out', () => {
    const general = simulate({ days: 7 })
    const own = simulate({ schedule: 'own', days: 7 })
    const extra = own.times.filter((at) => !general.times.includes(at))
    expect(own.times).toEqual(expect.arrayContaining(general.times))
    expect(own.times.slice(0, 5)).toEqual([0, 1, 2, 3, 4].map((back) => 7 * DAY_MS - back * QUARTER_MS))
    expect([own.made, own.isOverBudget, extra.length]).toEqual([7 * 96 + 1, false, 27])
    expect(Math.min(...extra)).toBeGreaterThan(6 * DAY_MS)
  })

  it.each([undefined, 'own'])(
    'with the schedule %s, the first paused copy displaces no backup',
    (schedule) => {
      const { history } = simulate({ days: 3, change: () => ({ mode: 'live', pause: undefined }) })
      const at = history[0].at + HOUR_MS
      const paused = { ...history[0], snapshot: 'paused', at, mode: 'pause' as const, pause: { ms: 5 } }
      const policy = { schedule, dailyBudgetBytes: 5000 * MB, nextTimeAfter }
      const stamp = scheduleStampFor({ ...paused, addedBytes: MB }, history, policy)
      const input = { retention: { last: 8, daily: 5 }, grace: null, now: at, incomplete: new Set<string>() }
      expect(expiredBackupsOf([{ ...paused, ...stamp }, ...history], input)).toEqual([])
    },
  )

  it('slows down to the daily budget', () => {
    const { made, isOverBudget } = simulate({
      schedule: 'own',
      days: 10,
      change: () => ({ writtenBytes: 249 * MB }),
    })
    expect([Math.round(made / 10), isOverBudget]).toEqual([21, true])
  })

  it('never gets rarer than the general schedule', () => {
    const change = () => ({ writtenBytes: 50_000 * MB })
    expect(simulate({ schedule: 'own', days: 3, change }).times).toEqual(simulate({ days: 3 }).times)
  })

  it("doesn't count the first full copy", () => {
    const change = (at: number) => (at === 0 ? { writtenBytes: 50_000 * MB } : {})
    expect(simulate({ schedule: 'own', days: 1, change }).made).toBe(97)
  })
})

it('the newest consistent backup stays while the pauses fail', () => {
  const change = (at: number) => (at > HOUR_MS ? { mode: 'live', pause: { obstacle: 'too-long' } } : {})
  const { history } = simulate({ schedule: 'own', days: 10, change })
  expect(history.filter(({ mode }) => mode === 'pause').map(({ at }) => at)).toEqual([HOUR_MS])
})

describe('after a peak', () => {
  const PEAK_AT = 18 * HOUR_MS
  const withPeak = (before: number, after: number, days: number) => {
    const change = (at: number) => ({ bytes: MB * [before, 900, after][Math.sign(at - PEAK_AT) + 1] })
    const { history, times } = simulate({ days, change })
    return { hasShrunk: backupBeforeLoss(history, new Set()) !== undefined, hasPeak: times.includes(PEAK_AT) }
  }

  it.each([
    ['the usual size', 100, 105, 7, { hasShrunk: false, hasPeak: true }],
    ['the usual size, a week later', 100, 105, 9, { hasShrunk: false, hasPeak: false }],
    ['a new size', 100, 50, 9, { hasShrunk: true, hasPeak: true }],
    ['a usual size that is nearly empty', 5, 5, 9, { hasShrunk: true, hasPeak: true }],
  ])('a volume is back at %s', (...[, before, after, days, expected]) => {
    expect(withPeak(before, after, days)).toEqual(expected)
  })
})
