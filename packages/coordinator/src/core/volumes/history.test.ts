import { expect, it } from 'vitest'
import { expiredBackupsOf } from './expiry.ts'
import {
  type BackupRecord,
  dueTimeOf,
  fullBackupsOf,
  newestFirst,
  stampFor,
  withSizeAccepted,
} from './history.ts'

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
const expiredAt = (history: readonly BackupRecord[], now: number) =>
  ids(expiredBackupsOf(history, { retention: { last: 1 }, now, incomplete: new Set() }))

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

it('a volume that shrinks gradually stays full after the backups in between have expired', () => {
  const history = historyOf({}, { bytes: 60 * MB }, { bytes: 35 * MB }, { bytes: 20 * MB })
  expect(ids(fullBackupsOf([history[0], history[3]]))).toBe('3 0')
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
