import { expect, it } from 'vitest'
import type { BackupRecord } from './backup-record.ts'
import { expiredBackupsOf } from './expiry.ts'
import { dueTimeOf, newestFirst, stampFor } from './history.ts'
import { backupBeforeLoss, judgeSizes, withSizeAccepted } from './shrinking.ts'

const DAY_MS = 86_400_000
const MB = 1_000_000

const record = (snapshot: string, more: Partial<BackupRecord> = {}): BackupRecord => ({
  snapshot,
  at: 0,
  claimUid: 'one',
  volume: 'one',
  mode: 'live',
  bytes: 100 * MB,
  ...more,
})
const append = (history: readonly BackupRecord[], backup: BackupRecord, epoch = 1) => [
  { ...backup, ...stampFor(backup, history, epoch) },
  ...history,
]
const historyOf = (...backups: readonly Partial<BackupRecord>[]) =>
  backups.reduce<readonly BackupRecord[]>((all, one, index) => append(all, record(String(index), one)), [])
const ids = (backups: readonly BackupRecord[]) => backups.map(({ snapshot }) => snapshot).join(' ')
const fullBackupsOf = (history: readonly BackupRecord[]) => judgeSizes(history).full
const expiredAt = (history: readonly BackupRecord[], now: number) =>
  ids(expiredBackupsOf(history, { retention: { last: 1 }, grace: null, now, incomplete: new Set() }))

it('backups are ordered by epoch and counter, after the released ones, which are ordered by time', () => {
  const released = [record('late', { at: 900 }), record('early', { at: 800 })]
  const stamped = append(append(released, record('first', { at: 50 })), record('second', { at: 10 }))
  const recovered = append([], record('recovered', { at: 1 }), 2)
  expect(ids(newestFirst([...stamped, ...recovered].toReversed()))).toBe('recovered second first late early')
})

it.each([
  ['an empty volume', [{ bytes: 10 }, { bytes: 0 }], false],
  ['a volume that was always empty', [{ bytes: 0 }, { bytes: 0 }], true],
  ['less than half', [{}, { bytes: 49 * MB }], false],
  ['half', [{}, { bytes: 50 * MB }], true],
  ['a small volume that has halved', [{ bytes: 9000 }, { bytes: 3000 }], true],
  ['a small volume with a twentieth', [{ bytes: 9000 }, { bytes: 450 }], false],
  ['a dump after a copy of the files', [{}, { bytes: 1, mode: 'dump' }], true],
  ['no files after a dump', [{ mode: 'dump' }, { bytes: 0 }], false],
  ['a recreated, empty claim', [{}, { bytes: 0, claimUid: 'two' }], false],
] as const)('%s counts as full or not', (_what, backups, isFull) => {
  expect(ids(fullBackupsOf(historyOf(...backups)))).toBe(isFull ? '1 0' : '0')
})

/** Adds a backup every six hours, each with `share` of the data before, and applies `keep: 1` after each. */
const shrink = (start: readonly BackupRecord[], share: number, count: number) =>
  Array.from({ length: count }).reduce<readonly BackupRecord[]>((history) => {
    const { at, bytes, counter } = history[0]
    const all = append(
      history,
      record(String(counter), { at: Number(at) + DAY_MS / 4, bytes: bytes * share }),
    )
    const expired = expiredAt(all, all[0].at).split(' ')
    return all.filter(({ snapshot }) => !expired.includes(snapshot))
  }, start)
const restoredFrom = (history: readonly BackupRecord[]) => backupBeforeLoss(history, new Set())?.snapshot

it.each([
  ['40% between two backups', 0.6, 2],
  ['a tenth between two backups', 0.9, 7],
  ['half within a week', 0.974, 27],
])(
  'a volume that loses %s becomes suspicious below half, and its largest backup stays',
  (_what, share, count) => {
    const after = (backups: number) => restoredFrom(shrink(historyOf({}), share, backups))
    expect([after(count - 1), after(count), after(count + 60)]).toEqual([undefined, '0', '0'])
  },
)

it('a volume that takes a month to halve stays full, and keeps at most one extra backup for each recent day', () => {
  const history = shrink(historyOf({ bytes: 9000 * MB }), 0.994, 200)
  expect([restoredFrom(history), history.length]).toEqual([undefined, 8])
})

it('a sudden loss after a smaller one restores the last full backup, and not the largest', () => {
  expect(restoredFrom(historyOf({}, { bytes: 60 * MB }, { bytes: 0 }))).toBe('1')
})

it('once a gradual loss is accepted, later backups are compared only with the accepted one', () => {
  const [newest, ...older] = historyOf({}, { bytes: 90 * MB }, { bytes: 60 * MB }, { bytes: 48 * MB })
  const accepted = [withSizeAccepted([newest, ...older]), ...older.slice(0, -1)]
  expect(restoredFrom(append(accepted, record('next', { bytes: 40 * MB })))).toBeUndefined()
})

it('requested backups displace no scheduled one, and their own count applies once they are a day old', () => {
  const requests = [1, 2, 3].map((at) => ({ at, isRequested: true }))
  expect(expiredAt(historyOf({}, ...requests), 3)).toBe('')
  expect(expiredAt(historyOf({}, ...requests, { at: DAY_MS + 3 }), DAY_MS + 3)).toBe('2 1 0')
})

it('empty backups that were made before a copy returned the full ones become suspicious', () => {
  const meanwhile = append(append([], record('a', { bytes: 0 }), 2), record('b', { bytes: 0 }), 2)
  const history = newestFirst([...historyOf({}), ...meanwhile])
  expect([ids(fullBackupsOf(history)), expiredAt(history, 0)]).toEqual(['0', 'a'])
  expect(expiredAt([withSizeAccepted(history), ...history.slice(1)], 0)).toBe('a 0')
})

it("an earlier volume's backup expires after 31 days of backups, and not after a jump of the clock", () => {
  const later = (days: readonly number[]) =>
    historyOf({}, ...days.map((day) => ({ at: day * DAY_MS, claimUid: 'two', volume: 'two' })))
  const daily = (count: number) => later(Array.from({ length: count }, (_, day) => day + 1))
  const isExpired = (history: readonly BackupRecord[]) => expiredAt(history, history[0].at).endsWith(' 0')
  expect([daily(30), daily(31), later([400, 401])].map(isExpired)).toEqual([false, true, false])
})

it('a volume that replaces one that has shrunk is backed up at once', () => {
  const schedule = { mode: 'live', now: 5, nextTimeAfter: () => 9, incomplete: new Set<string>() } as const
  const dueOn = (volume: string, bytes: number) =>
    dueTimeOf(historyOf({}, { bytes }), { ...schedule, volume })
  expect([dueOn('one', 0), dueOn('two', 0), dueOn('two', 100 * MB)]).toEqual([9, 5, 9])
})
