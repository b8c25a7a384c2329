import { DAY_MS, HOUR_MS } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import type { BackupRecord } from './backup-record.ts'
import { isFullCopy, nextBackupOf, scheduleStampFor } from './claim-schedule.ts'
import { spendBudgets } from './disk-budget.ts'
import { expiredBackupsOf } from './expiry.ts'
import { stampFor } from './history.ts'
import { backupBeforeLoss } from './shrinking.ts'

const MB = 1e6
const QUARTER_MS = HOUR_MS / 4
const nextTimeAfter = ({ at }: BackupRecord, own?: string) => {
  const interval = own === undefined ? 6 * HOUR_MS : QUARTER_MS
  return (Math.floor(at / interval) + 1) * interval
}

const write = (spent: Map<string, number>, bytes: number, { now = 0, diskBytes = 32_000 * MB }) => {
  const stamp = spendBudgets(spent, [{ disk: 'card', diskBytes, bytes }], { now, dailyBytes: undefined })
  spent.set('card', stamp.spentUntil.card)
  return stamp
}

type Options = {
  schedule?: string
  days: number
  change?: (at: number) => object & { writtenBytes?: number }
}

/** Makes each backup when it is due, and expires the others. */
const simulate = ({ schedule, days, change }: Options) => {
  const policy = { schedule, nextTimeAfter }
  const retention = { last: 8, daily: 5 }
  let history: BackupRecord[] = []
  let made = 0
  const totals = { spent: new Map<string, number>(), claims: 1 }
  for (let at = 0; at <= days * DAY_MS; at = nextBackupOf(history, policy, totals).at) {
    const common = { claimUid: '1', volume: 'pv', mode: 'pause' as const, pause: { ms: 5 } }
    const backup = { ...common, snapshot: String(at), at, bytes: 100 * MB, writtenBytes: 0, ...change?.(at) }
    const bytes = isFullCopy(backup, history[0]) ? 0 : MB + backup.writtenBytes
    history.unshift({
      ...backup,
      budget: write(totals.spent, bytes, { now: at }),
      ...stampFor(backup, history, 1),
      ...scheduleStampFor(backup, history, policy),
    })
    const expired = expiredBackupsOf(history, { retention, grace: null, now: at, incomplete: new Set() })
    history = history.filter((one) => !expired.includes(one))
    made += 1
  }
  return { history, made, times: history.map(({ at }) => at), ...nextBackupOf(history, policy, totals) }
}

describe("a claim's own schedule", () => {
  it('keeps every backup that the general schedule would, and thins the others out', () => {
    const general = simulate({ days: 7 })
    const own = simulate({ schedule: 'own', days: 7 })
    const extra = own.times.filter((at) => !general.times.includes(at))
    expect(own.times).toEqual(expect.arrayContaining(general.times))
    expect(own.times.slice(0, 5)).toEqual([0, 1, 2, 3, 4].map((back) => 7 * DAY_MS - back * QUARTER_MS))
    expect([own.made, own.spentDisk, extra.length]).toEqual([7 * 96 + 1, null, 27])
    expect(Math.min(...extra)).toBeGreaterThan(6 * DAY_MS)
  })

  it.each([undefined, 'own'])(
    'with the schedule %s, the first paused copy displaces no backup',
    (schedule) => {
      const { history } = simulate({ days: 3, change: () => ({ mode: 'live', pause: undefined }) })
      const at = history[0].at + HOUR_MS
      const paused = { ...history[0], snapshot: 'paused', at, mode: 'pause' as const, pause: { ms: 5 } }
      const policy = { schedule, nextTimeAfter }
      const stamp = scheduleStampFor(paused, history, policy)
      const input = { retention: { last: 8, daily: 5 }, grace: null, now: at, incomplete: new Set<string>() }
      expect(expiredBackupsOf([{ ...paused, ...stamp }, ...history], input)).toEqual([])
    },
  )

  it('slows down to the daily budget', () => {
    const { made, spentDisk } = simulate({
      schedule: 'own',
      days: 10,
      change: () => ({ writtenBytes: 249 * MB }),
    })
    expect([Math.round(made / 10), spentDisk]).toEqual([21, 'card'])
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

describe('claims that share a disk', () => {
  const DAYS = 20
  /** Each claim writes its size with each backup. Returns the daily GB, and each claim's daily backups. */
  const share = (sizes: readonly number[], { pruneBytes = 0, diskBytes = 32_000 * MB } = {}) => {
    const totals = { spent: new Map<string, number>(), claims: sizes.length }
    const policy = { schedule: 'own', nextTimeAfter }
    const claims = sizes.map((bytes) => ({ bytes, made: 0, history: [] as BackupRecord[] }))
    for (let at = 0; at < DAYS * DAY_MS; at += QUARTER_MS / 3) {
      if (at % DAY_MS === 0) write(totals.spent, pruneBytes, { now: at, diskBytes })
      for (const claim of claims) {
        if (nextBackupOf(claim.history, policy, totals).at > at) continue
        const backup = { snapshot: '', claimUid: '1', volume: 'pv', mode: 'live' as const, bytes: 0, at }
        const budget = write(totals.spent, claim.bytes, { now: at, diskBytes })
        const regular = claim.history.find(({ isExtra }) => isExtra !== true)
        const newest = { ...backup, ...scheduleStampFor(backup, claim.history, policy), budget }
        claim.history = regular === undefined ? [newest] : [newest, regular]
        claim.made += 1
      }
    }
    const bytes = claims.reduce((sum, one) => sum + one.bytes * one.made, DAYS * pruneBytes)
    return { gb: bytes / DAYS / 1e9, made: claims.map(({ made }) => Math.round(made / DAYS)) }
  }
  const thirty = (bytes: number) => Array<number>(30).fill(bytes)

  it.each([0, 2000 * MB])('thirty write 5 GB a day together, with prunes of %i bytes', (pruneBytes) => {
    const { gb, made } = share(thirty(10 * MB), { pruneBytes })
    expect(gb).toBeGreaterThan(4.5)
    expect(gb).toBeLessThan(5.2)
    expect(Math.min(...made)).toBeGreaterThan(6)
  })

  it('one that writes much gets what the others leave, and delays none of them', () => {
    const { gb, made } = share([200 * MB, ...thirty(MB / 2)])
    expect([Math.round(gb), new Set(made.slice(1))]).toEqual([5, new Set([96])])
  })

  it('a disk of 500 GB bears all their backups', () => {
    expect(share(thirty(10 * MB), { diskBytes: 500_000 * MB }).made).toEqual(thirty(96))
  })
})

it('the newest consistent backups stay while the pauses fail', () => {
  const change = (at: number) => (at > HOUR_MS ? { mode: 'live', pause: { obstacle: 'too-long' } } : {})
  const { history } = simulate({ schedule: 'own', days: 10, change })
  expect(history.filter(({ mode }) => mode === 'pause').map(({ at }) => at / HOUR_MS)).toEqual([
    1, 0.75, 0.5, 0.25, 0,
  ])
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
