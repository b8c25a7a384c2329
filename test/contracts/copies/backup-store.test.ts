import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { type Snapshot, STEPS } from '@drover/protocol'
import { encodeBackupHeader } from '@drover/protocol/node'
import type {
  BackupUploadStage,
  BackupStore,
} from '../../../packages/coordinator/src/backups/backup-store.ts'
import { createFolderBackupStore } from '../../../packages/coordinator/src/backups/folder-store.ts'
import { createMemoryBackupStore } from '../../kit/coordinator/memory-backup-store.ts'

const SNAPSHOT = STEPS['snapshot.copy'].example.snapshot
/** A snapshot with the same name but different content. */
const SAME_NAME: Snapshot = { ...SNAPSHOT, sha256: 'b'.repeat(64) }
const HEAD = Buffer.from(encodeBackupHeader(SNAPSHOT)).toString()
const WEEK_MS = 7 * 86_400_000

const STORES: readonly (readonly [string, (folder: string) => BackupStore])[] = [
  ['a folder', (folder) => createFolderBackupStore(folder, async () => 10 ** 12)],
  ['memory', () => createMemoryBackupStore()],
]

async function* body(...texts: readonly string[]): AsyncGenerator<Uint8Array> {
  for (const text of texts) yield await Promise.resolve(Buffer.from(text))
}

async function* broken(text: string): AsyncGenerator<Uint8Array> {
  yield* body(text)
  throw new Error('the line is dead')
}

describe.each(STORES)('BackupStore in %s', (_what, create) => {
  const fixture = {} as { store: BackupStore; folder: string }
  beforeEach(() => {
    fixture.folder = mkdtempSync(join(tmpdir(), 'drover-copies-'))
    fixture.store = create(fixture.folder)
  })
  afterEach(() => rmSync(fixture.folder, { recursive: true }))

  const textOf = async (snapshot: Snapshot, stage: BackupUploadStage): Promise<string> => {
    const { bytes, data } = await fixture.store.read(snapshot, stage)
    const chunks: Uint8Array[] = []
    for await (const chunk of data) chunks.push(chunk)
    const bytesRead = Buffer.concat(chunks)
    expect(bytesRead.length).toBe(bytes)
    return bytesRead.toString()
  }
  const storeBackup = async (snapshot: Snapshot, text: string): Promise<void> => {
    await fixture.store.append(snapshot, 0, body(text))
    await fixture.store.keep(snapshot)
  }

  it('a new backup store has no backups and no partial uploads', async () => {
    const { store } = fixture
    expect([
      await store.list(),
      await store.uploadedBytes(SNAPSHOT),
      await store.removeStaleUploads(Date.now()),
    ]).toEqual([[], 0, 0])
    await expect(store.read(SNAPSHOT, 'whole')).rejects.toThrow(/./)
    await expect(store.read(SNAPSHOT, 'begun')).rejects.toThrow(/./)
    await store.remove(SNAPSHOT, 'whole')
    await store.remove(SNAPSHOT, 'begun')
  })

  it('the store appends to a partial upload, and can resume it from an earlier offset', async () => {
    const { store } = fixture
    expect(await store.append(SNAPSHOT, 0, body('01', '23'))).toBe(4)
    expect(await store.uploadedBytes(SNAPSHOT)).toBe(4)
    expect(await store.append(SNAPSHOT, 3, body('3456', '789'))).toBe(10)
    expect(await textOf(SNAPSHOT, 'begun')).toBe('0123456789')
    expect(await store.list()).toEqual([])
  })

  it('the store retains the bytes received before an upload broke off, and rethrows the error', async () => {
    const { store } = fixture
    await expect(store.append(SNAPSHOT, 0, broken('0123'))).rejects.toThrow('the line is dead')
    expect(await store.append(SNAPSHOT, await store.uploadedBytes(SNAPSHOT), body('4567'))).toBe(8)
    expect(await textOf(SNAPSHOT, 'begun')).toBe('01234567')
  })

  it('the store lists a finalized backup under the snapshot named in its header', async () => {
    const { store } = fixture
    const before = Date.now() - 1000
    await storeBackup(SNAPSHOT, `${HEAD}sealed`)
    const [copy, ...others] = await store.list()
    expect([copy?.snapshot, others]).toEqual([SNAPSHOT, []])
    expect(copy?.since).toBeGreaterThan(before)
    expect(await store.uploadedBytes(SNAPSHOT)).toBe(0)
    expect(await textOf(SNAPSHOT, 'whole')).toBe(`${HEAD}sealed`)
  })

  it('of two concurrent uploads with the same snapshot name, the one finalized last wins', async () => {
    const { store } = fixture
    await store.append(SNAPSHOT, 0, body('one'))
    await store.append(SAME_NAME, 0, body('other'))
    expect([await store.uploadedBytes(SNAPSHOT), await store.uploadedBytes(SAME_NAME)]).toEqual([3, 5])
    await store.keep(SNAPSHOT)
    expect(await textOf(SNAPSHOT, 'whole')).toBe('one')
    await store.keep(SAME_NAME)
    expect(await textOf(SAME_NAME, 'whole')).toBe('other')
  })

  it('the store separates backups of two clusters with the same name by cluster UID', async () => {
    const { store } = fixture
    const [first, second] = [
      { ...SNAPSHOT, uid: 'home.first' },
      { ...SNAPSHOT, uid: 'home.second' },
    ]
    await storeBackup(first, `${HEAD}one`)
    await storeBackup(second, `${HEAD}other`)
    expect((await store.list()).map(({ uid }) => String(uid)).toSorted()).toEqual([
      'home.first',
      'home.second',
    ])
    expect(await textOf(second, 'whole')).toBe(`${HEAD}other`)
    await store.remove(second, 'whole')
    expect(await textOf(first, 'whole')).toBe(`${HEAD}one`)
  })

  it('the store assigns a cluster UID to backups that have none, idempotently', async () => {
    const { store } = fixture
    const other = { ...SNAPSHOT, name: 'other' }
    for (const one of [SNAPSHOT, other])
      await storeBackup(one, Buffer.from(encodeBackupHeader(one)).toString())
    const copies = [
      { ...SNAPSHOT, uid: 'home.second' },
      { ...other, uid: 'home.first' },
    ]
    await store.assign({ cluster: 'home', uid: 'home.second' }, copies)
    await store.assign({ cluster: 'home', uid: 'home.second' }, copies)
    const listed = (await store.list()).map(({ snapshot, uid }) => ({ ...snapshot, uid }))
    expect(listed.toSorted((a, b) => a.name.localeCompare(b.name))).toEqual(copies)
  })

  it('removing a partial upload leaves the complete backup of the same snapshot in place', async () => {
    const { store } = fixture
    await storeBackup(SNAPSHOT, HEAD)
    await store.append(SNAPSHOT, 0, body('anew'))
    await store.remove(SNAPSHOT, 'begun')
    expect([await store.uploadedBytes(SNAPSHOT), (await store.list()).length]).toEqual([0, 1])
    await store.remove(SNAPSHOT, 'whole')
    expect(await store.list()).toEqual([])
  })

  it('the store deletes partial uploads that were idle for a week, and retains complete backups', async () => {
    const { store } = fixture
    await storeBackup(SNAPSHOT, HEAD)
    await store.append(SAME_NAME, 0, body('half'))
    expect(await store.removeStaleUploads(Date.now() + WEEK_MS - 60_000)).toBe(0)
    expect(await store.removeStaleUploads(Date.now() + WEEK_MS + 60_000)).toBe(1)
    expect([await store.uploadedBytes(SAME_NAME), (await store.list()).length]).toEqual([0, 1])
  })
})
