import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { useTestDatabase } from '@drover/test/kit/coordinator/use-store.ts'
import { dataDirAt } from '../../system/data-dir.ts'
import { backUpDatabase, readDatabaseBackupAge } from './database-backups.ts'

const store = useTestDatabase()
const fixture = { root: '', hour: 0, disk: 0 }
const SIZE = 1_000_000

beforeEach(() => {
  fixture.root = mkdtempSync(join(tmpdir(), 'drover-backups-'))
  Object.assign(fixture, { hour: 0, disk: 1e12 })
  const { backups, database } = dataDirAt(fixture.root)
  mkdirSync(backups, { recursive: true })
  writeFileSync(database, Buffer.alloc(SIZE))
})
afterEach(() => rmSync(fixture.root, { recursive: true }))

const names = (): string[] => readdirSync(dataDirAt(fixture.root).backups)
/** Advances one hour and takes a backup. The fake disk has `fixture.disk` bytes and holds only backups. */
const backUpAnHourLater = async (): Promise<void> => {
  fixture.hour += 1
  const context = {
    dataDir: dataDirAt(fixture.root),
    db: store.opened.db,
    now: () => Date.UTC(2026, 0, 1, fixture.hour),
    freeBytes: async () => fixture.disk - names().length * SIZE,
  }
  await backUpDatabase(context, async (file) => writeFileSync(file, ''))
}

describe('hourly database backups', () => {
  it('backs up at startup unless the newest backup is less than an hour old', async () => {
    const startAfter = async (minutes: number) => {
      const now = () => Date.now() + minutes * 60_000
      const context = {
        dataDir: dataDirAt(fixture.root),
        db: store.opened.db,
        now,
        wallTime: now,
        freeBytes: async () => fixture.disk,
      }
      if ((await readDatabaseBackupAge(context)) >= 3_600_000)
        await backUpDatabase(context, async (file) => writeFileSync(file, ''))
    }
    const counts = []
    for (const minutes of [0, 1, 59, 61]) {
      await startAfter(minutes)
      counts.push(names().length)
    }
    expect(counts).toEqual([1, 1, 1, 2])
  })

  it('retains the newest 24 backups', async () => {
    for (let count = 0; count < 26; count += 1) await backUpAnHourLater()
    expect([names().length, names()[0]]).toEqual([24, 'drover-2026-01-01T03-00-00-000Z.db'])
  })

  it('deletes old backups first when the disk has room for only three', async () => {
    fixture.disk = 4 * SIZE
    for (let count = 0; count < 6; count += 1) await backUpAnHourLater()
    expect(names()).toEqual([4, 5, 6].map((at) => `drover-2026-01-01T0${String(at)}-00-00-000Z.db`))
  })

  it('names a new backup so that it sorts last after the clock is set back', async () => {
    for (let count = 0; count < 24; count += 1) await backUpAnHourLater()
    fixture.hour = 1
    await backUpAnHourLater()
    expect([names().length, names().at(-1)]).toEqual([24, 'drover-2026-01-02T00-00-00-001Z.db'])
  })

  it('a database backup fails, and the last one is kept, when there is no room for another', async () => {
    await backUpAnHourLater()
    fixture.disk = 2 * SIZE
    await expect(backUpAnHourLater()).rejects.toMatchObject({ code: 'storage.full' })
    expect(names()).toHaveLength(1)
  })
})
