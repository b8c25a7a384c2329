import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { type Snapshot, STEPS } from '@drover/protocol'
import { copyHead } from '@drover/protocol/node'
import type { CopyStage, CopyStore } from '../../../packages/coordinator/src/copies/copy-store.ts'
import { createFolderStore } from '../../../packages/coordinator/src/copies/folder-store.ts'
import { createMemoryCopies } from '../../kit/coordinator/memory-copies.ts'

const SNAPSHOT = STEPS['snapshot.copy'].example.snapshot
/** A snapshot with the same name but different content. */
const AGAIN: Snapshot = { ...SNAPSHOT, sha256: 'b'.repeat(64) }
const HEAD = Buffer.from(copyHead(SNAPSHOT)).toString()
const WEEK = 7 * 86_400_000

const STORES: readonly (readonly [string, (folder: string) => CopyStore])[] = [
  ['a folder', (folder) => createFolderStore(folder, async () => 10 ** 12)],
  ['memory', () => createMemoryCopies()],
]

async function* body(...texts: readonly string[]): AsyncGenerator<Uint8Array> {
  for (const text of texts) yield await Promise.resolve(Buffer.from(text))
}

async function* broken(text: string): AsyncGenerator<Uint8Array> {
  yield* body(text)
  throw new Error('the line is dead')
}

describe.each(STORES)('BackupStore in %s', (_what, create) => {
  const world = {} as { store: CopyStore; folder: string }
  beforeEach(() => {
    world.folder = mkdtempSync(join(tmpdir(), 'drover-copies-'))
    world.store = create(world.folder)
  })
  afterEach(() => rmSync(world.folder, { recursive: true }))

  const textOf = async (snapshot: Snapshot, stage: CopyStage): Promise<string> => {
    const { bytes, data } = await world.store.read(snapshot, stage)
    const chunks: Uint8Array[] = []
    for await (const chunk of data) chunks.push(chunk)
    const whole = Buffer.concat(chunks)
    expect(whole.length).toBe(bytes)
    return whole.toString()
  }
  const keep = async (snapshot: Snapshot, text: string): Promise<void> => {
    await world.store.append(snapshot, 0, body(text))
    await world.store.keep(snapshot)
  }

  it('starts empty', async () => {
    const { store } = world
    expect([await store.list(), await store.begun(SNAPSHOT), await store.clear(Date.now())]).toEqual([
      [],
      0,
      0,
    ])
    await expect(store.read(SNAPSHOT, 'whole')).rejects.toThrow(/./)
    await expect(store.read(SNAPSHOT, 'begun')).rejects.toThrow(/./)
    await store.remove(SNAPSHOT, 'whole')
    await store.remove(SNAPSHOT, 'begun')
  })

  it('appends to a partial upload, and can resume from an earlier offset', async () => {
    const { store } = world
    expect(await store.append(SNAPSHOT, 0, body('01', '23'))).toBe(4)
    expect(await store.begun(SNAPSHOT)).toBe(4)
    expect(await store.append(SNAPSHOT, 3, body('3456', '789'))).toBe(10)
    expect(await textOf(SNAPSHOT, 'begun')).toBe('0123456789')
    expect(await store.list()).toEqual([])
  })

  it('retains the bytes received before an upload broke off, and rethrows the error', async () => {
    const { store } = world
    await expect(store.append(SNAPSHOT, 0, broken('0123'))).rejects.toThrow('the line is dead')
    expect(await store.append(SNAPSHOT, await store.begun(SNAPSHOT), body('4567'))).toBe(8)
    expect(await textOf(SNAPSHOT, 'begun')).toBe('01234567')
  })

  it('lists a backup once it is finalized, identifying it by its header', async () => {
    const { store } = world
    const before = Date.now() - 1000
    await keep(SNAPSHOT, `${HEAD}sealed`)
    const [copy, ...others] = await store.list()
    expect([copy?.snapshot, others]).toEqual([SNAPSHOT, []])
    expect(copy?.since).toBeGreaterThan(before)
    expect(await store.begun(SNAPSHOT)).toBe(0)
    expect(await textOf(SNAPSHOT, 'whole')).toBe(`${HEAD}sealed`)
  })

  it('allows concurrent uploads with the same name, and the one finalized last wins', async () => {
    const { store } = world
    await store.append(SNAPSHOT, 0, body('one'))
    await store.append(AGAIN, 0, body('other'))
    expect([await store.begun(SNAPSHOT), await store.begun(AGAIN)]).toEqual([3, 5])
    await store.keep(SNAPSHOT)
    expect(await textOf(SNAPSHOT, 'whole')).toBe('one')
    await store.keep(AGAIN)
    expect(await textOf(AGAIN, 'whole')).toBe('other')
  })

  it('separates backups of two clusters with the same name, and lists their UIDs', async () => {
    const { store } = world
    const [first, second] = [
      { ...SNAPSHOT, uid: 'home.first' },
      { ...SNAPSHOT, uid: 'home.second' },
    ]
    await keep(first, `${HEAD}one`)
    await keep(second, `${HEAD}other`)
    expect((await store.list()).map(({ uid }) => String(uid)).toSorted()).toEqual([
      'home.first',
      'home.second',
    ])
    expect(await textOf(second, 'whole')).toBe(`${HEAD}other`)
    await store.remove(second, 'whole')
    expect(await textOf(first, 'whole')).toBe(`${HEAD}one`)
  })

  it('assigns a UID to backups that have none, idempotently', async () => {
    const { store } = world
    const other = { ...SNAPSHOT, name: 'other' }
    for (const one of [SNAPSHOT, other]) await keep(one, Buffer.from(copyHead(one)).toString())
    const copies = [
      { ...SNAPSHOT, uid: 'home.second' },
      { ...other, uid: 'home.first' },
    ]
    await store.assign({ cluster: 'home', uid: 'home.second' }, copies)
    await store.assign({ cluster: 'home', uid: 'home.second' }, copies)
    const listed = (await store.list()).map(({ snapshot, uid }) => ({ ...snapshot, uid }))
    expect(listed.toSorted((a, b) => a.name.localeCompare(b.name))).toEqual(copies)
  })

  it('removes partial and complete backups independently', async () => {
    const { store } = world
    await keep(SNAPSHOT, HEAD)
    await store.append(SNAPSHOT, 0, body('anew'))
    await store.remove(SNAPSHOT, 'begun')
    expect([await store.begun(SNAPSHOT), (await store.list()).length]).toEqual([0, 1])
    await store.remove(SNAPSHOT, 'whole')
    expect(await store.list()).toEqual([])
  })

  it('deletes partial uploads that were idle for a week, and retains complete backups', async () => {
    const { store } = world
    await keep(SNAPSHOT, HEAD)
    await store.append(AGAIN, 0, body('half'))
    expect(await store.clear(Date.now() + WEEK - 60_000)).toBe(0)
    expect(await store.clear(Date.now() + WEEK + 60_000)).toBe(1)
    expect([await store.begun(AGAIN), (await store.list()).length]).toEqual([0, 1])
  })
})
