import { type ClusterSpec, DAY_MS, HOUR_MS } from '@drover/protocol'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { applyRetention } from '../../core/backups/retention.ts'
import { BACKUP_KINDS, countsOf, mayDisplaceBackups } from '../../core/volumes/spec-changes.ts'
import { upgradeStoredJson } from './upgrades.ts'

/** Returns the age in days of the oldest backup that stays, after two weeks of a backup every six hours. */
const oldestAgesOf = (spec: ClusterSpec): readonly number[] => {
  const backups = Array.from({ length: 56 }, (_, index) => index * 6 * HOUR_MS).map((at) => ({
    at,
    since: at,
  }))
  const now = 55 * 6 * HOUR_MS
  return BACKUP_KINDS.map((kind) => {
    const kept = applyRetention(backups, { policy: countsOf(kind, spec), recentDays: 0, now })
    return (now - Math.min(...[...kept.keys()].map(({ at }) => at))) / DAY_MS
  })
}

it.each([
  [{}, [6, 6]],
  [{ snapshots: false }, [6, 6]],
  [{ snapshots: { keepDaily: 0 } }, [1.75, 1.75]],
  [{ volumeBackups: { keepDaily: 0 } }, [6, 1.75]],
] as const)('with %j, the backups of snapshots and volumes go back %j days', (fields, days) => {
  expect(oldestAgesOf(buildSpec(fields))).toEqual(days)
})

it.each([
  [{}, 7],
  [{ keepDaily: 0 }, 0],
  [{ keepDaily: 30 }, 30],
])(
  'a spec that was stored with %j keeps %i days, and its next apply starts no grace period',
  (own, daily) => {
    const snapshots = { schedule: '0 */6 * * *', timeZone: 'UTC', keep: 8, ...own }
    const stored = upgradeStoredJson('spec', { ...buildSpec(), snapshots }, 2) as ClusterSpec
    const applied = buildSpec({ snapshots })
    expect(stored).toEqual(applied)
    for (const kind of BACKUP_KINDS) {
      expect(countsOf(kind, stored)).toMatchObject({ last: 8, daily })
      expect(mayDisplaceBackups(kind, stored, applied)).toBe(false)
    }
  },
)
