import type { RetentionPolicy } from '@drover/protocol/backups'
import { seededRandom } from '@drover/test/kit/builders/random.ts'
import { describe, expect, it } from 'vitest'
import { applyRetention, type RetentionInput, type RetentionItem } from './retention.ts'

const HOUR = 3_600_000
const DAY = 86_400_000
const NOW = Date.UTC(2026, 2, 4, 23)
const onTime = (at: number): RetentionItem => ({ at, since: at })
const input = (policy: RetentionPolicy, recentDays = 0): RetentionInput => ({ policy, recentDays, now: NOW })
const kept = (items: readonly RetentionItem[], rules: RetentionInput): readonly RetentionItem[] => {
  const reasons = applyRetention(items, rules)
  return items.filter((item) => reasons.has(item))
}
const everySixHours = (days: number) => Array.from({ length: days * 4 }, (_, n) => onTime(NOW - n * 6 * HOUR))

it('keeps the newest backup of each period that has one, and gives every rule that selects it', () => {
  const items = everySixHours(100).filter(({ at }) => new Date(at).toISOString().slice(5, 10) !== '03-03')
  const reasons = applyRetention(items, input({ last: 1, hourly: 2, daily: 2, weekly: 2, monthly: 3 }))
  expect(
    [...reasons].map(([{ at }, why]) => `${new Date(at).toISOString().slice(5, 13)} ${why.join()}`),
  ).toEqual([
    '03-04T23 last,hourly,daily,weekly,monthly',
    '03-04T17 hourly',
    '03-02T23 daily',
    '03-01T23 weekly',
    '02-28T23 monthly',
    '01-31T23 monthly',
  ])
})

it('a flood of junk leaves one backup of each recent day, and backdated junk replaces no monthly one', () => {
  const good = kept(everySixHours(100).slice(1), input({ last: 8, monthly: 3 }, 7))
  const junk = [
    ...Array.from({ length: 500 }, (_, n) => onTime(NOW - n)),
    ...good.map(({ at }) => ({ at: at + 1, since: NOW })),
  ]
  const reasons = applyRetention([...good, ...junk], input({ last: 8, monthly: 3 }, 7))
  expect(good.flatMap((item) => reasons.get(item) ?? [])).toEqual([
    'recent',
    'recent',
    'recent',
    'monthly',
    'recent',
    'recent',
    'monthly',
  ])
})

it("after the coordinator's clock was set back, old and new backups both stay", () => {
  const items = [onTime(NOW), onTime(NOW + DAY), onTime(NOW + 2 * DAY)]
  expect(kept(items, input({ last: 1 }))).toEqual(items)
})

const isGood = ({ at, since, isDamaged }: RetentionItem): boolean => isDamaged !== true && at <= since

const randomCase = (seed: number) => {
  const random = seededRandom(seed)
  const below = (max: number): number => Math.floor(random() * max)
  const span = [DAY, 20 * DAY, 400 * DAY][below(3)] ?? DAY
  const items = Array.from({ length: 1 + below(50) }, (): RetentionItem => {
    const since = NOW - below(span)
    const at = since + ([2 * HOUR + below(90 * DAY), -below(9 * DAY)][below(8)] ?? 0)
    return {
      at,
      since,
      from: `host-${String(below(1 + (seed % 3)))}`,
      isDamaged: below(8) === 0,
      isRequested: below(12) === 0,
    }
  })
  const policy = { last: below(4), hourly: below(3), daily: below(4), weekly: below(3), monthly: below(3) }
  return { seed, items, rules: input(policy, below(2) * 7) }
}

describe('for random backups and policies', () => {
  const cases = Array.from({ length: 400 }, (_, seed) => randomCase(seed))
  const failing = (holds: (one: (typeof cases)[number]) => boolean) =>
    cases.filter((one) => !holds(one)).map(({ seed }) => seed)
  const contains = (all: readonly RetentionItem[], some: readonly RetentionItem[]): boolean =>
    some.every((item) => all.includes(item))

  it('the newest good backup and all requested ones stay', () => {
    const needed = (items: readonly RetentionItem[]) => [
      ...items
        .filter(isGood)
        .toSorted((a, b) => b.at - a.at)
        .slice(0, 1),
      ...items.filter(({ isRequested }) => isRequested),
    ]
    expect(failing(({ items, rules }) => contains(kept(items, rules), needed(items)))).toEqual([])
  })

  it('pruning a second time removes nothing, so an interrupted run does no harm', () => {
    expect(
      failing(({ items, rules }) => contains(kept(kept(items, rules), rules), kept(items, rules))),
    ).toEqual([])
  })

  it('damaged and misdated backups change nothing for the good ones', () => {
    expect(
      failing(({ items, rules }) => {
        const withBad = kept(items, rules).filter(isGood)
        const without = kept(items.filter(isGood), rules)
        return contains(withBad, without) && contains(without, withBad)
      }),
    ).toEqual([])
  })

  it('years without a backup remove nothing that the rules selected', () => {
    expect(
      failing(({ items, rules }) => {
        const oneHost = items.map((item) => ({ ...item, from: null }))
        return contains(kept(oneHost, { ...rules, now: NOW + 3000 * DAY }), kept(oneHost, rules))
      }),
    ).toEqual([])
  })

  it("one more server's junk displaces no backup that the counts keep for 30 days", () => {
    const junk = Array.from({ length: 30 }, (_, n) => ({ at: NOW - n * n * HOUR, since: NOW, from: 'evil' }))
    expect(
      failing(({ items, rules }) => {
        const counted = [...applyRetention(items, rules)]
          .filter(([item, [why]]) => isGood(item) && why !== 'other-server' && why !== 'recent')
          .map(([item]) => item)
        const young = counted.filter(({ since }) => NOW - since < 30 * DAY)
        return contains(kept([...items, ...junk], rules), young)
      }),
    ).toEqual([])
  })
})
