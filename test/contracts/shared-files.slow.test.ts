import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import { openRevocations } from '../../packages/coordinator/src/fleet/revocations.ts'
import { createFollower } from '../../packages/coordinator/src/failover/shared-files/follower.ts'
import { createPublisher } from '../../packages/coordinator/src/failover/shared-files/publisher.ts'
import { syncSmallFiles } from '../../packages/coordinator/src/failover/shared-files/small-files.ts'
import type { Db } from '../../packages/coordinator/src/store/db.ts'
import { openPostgres } from '../../packages/coordinator/src/store/postgres/open.ts'
import { type DataDir, dataDirAt, initDataDir } from '../../packages/coordinator/src/system/data-dir.ts'
import { hasPostgres, startPostgres, type TestPostgres } from '../kit/postgres/index.ts'

if (!hasPostgres) process.stdout.write("shared files: skipped, because PostgreSQL isn't installed\n")

const { signal } = new AbortController()
const BACKUP = 'snapshots/home/20260101T000000Z-0123456789ab.tar.age'
const SETTINGS = {
  version: 1 as const,
  listen: { host: '127.0.0.1', port: 8443 },
  advertise: ['https://127.0.0.1:8443'],
}

const write = ({ root }: DataDir, path: string, data: string | Buffer): void => {
  mkdirSync(dirname(join(root, path)), { recursive: true })
  writeFileSync(join(root, path), data, { mode: 0o600 })
}
const read = ({ root }: DataDir, path: string): Buffer | null =>
  existsSync(join(root, path)) ? readFileSync(join(root, path)) : null

describe.skipIf(!hasPostgres)('files that coordinators share', () => {
  let postgres: TestPostgres
  let db: Db
  let a: DataDir
  let b: DataDir
  let url = ''
  const query = (sql: string) => postgres.admin(sql, url)
  const follow = async () => {
    const follower = createFollower(db, b.root)
    await follower.catchUp(signal)
    return follower
  }
  const syncBoth = async (): Promise<void> => {
    await syncSmallFiles(db, a, 'active')
    await syncSmallFiles(db, b, 'standby')
  }

  beforeAll(async () => void (postgres = await startPostgres()), 120_000)
  afterAll(() => postgres.stop())
  beforeEach(async () => {
    url = await postgres.createDatabase()
    const opened = await openPostgres(url)
    const folder = mkdtempSync(join(tmpdir(), 'drover-shared-'))
    onTestFinished(() => opened.close().finally(() => rmSync(folder, { recursive: true })))
    ;[db, a, b] = [opened.db, dataDirAt(join(folder, 'a')), dataDirAt(join(folder, 'b'))]
    await initDataDir(a, SETTINGS)
    write(b, 'keys/kek', readFileSync(a.kek))
    await initDataDir(b, SETTINGS)
  }, 120_000)

  it('copies a backup in chunks while other queries run, and deletes it with its chunks', async () => {
    const data = randomBytes(10_000_000)
    write(a, BACKUP, data)
    for (const path of ['snapshots/home/upload.part', 'coordinator-backups/drover.db']) write(a, path, 'x')
    const publisher = createPublisher(db, a.root, [])
    const job = { isDone: false, queries: 0 }
    const publishing = publisher.publishAll(signal).finally(() => (job.isDone = true))
    for (; !job.isDone; job.queries += 1) await db.selectFrom('setting').selectAll().execute()
    await publishing
    expect(job.queries).toBeGreaterThan(30)
    expect(await query('select path from shared_file')).toEqual([{ path: BACKUP }])
    await follow()
    expect(read(b, BACKUP)?.equals(data)).toBe(true)
    rmSync(join(a.root, BACKUP))
    await publisher.publishAll(signal)
    await follow()
    expect([read(b, BACKUP), await query('select from shared_chunk')]).toEqual([null, []])
  })

  it('a standby keeps its last backup until it has copied the one that replaces it', async () => {
    const pairOf = (name: string) => ['tar.age', 'manifest'].map((end) => `snapshots/home/${name}.${end}`)
    const held = () => [...pairOf('old'), ...pairOf('new')].filter((path) => read(b, path) !== null)
    const publisher = createPublisher(db, a.root, [])
    for (const path of pairOf('old')) write(a, path, 'old')
    await publisher.publishAll(signal)
    await follow()
    for (const path of pairOf('old')) rmSync(join(a.root, path))
    for (const path of pairOf('new')) write(a, path, 'new')
    await publisher.publishAll(signal)
    await query("update shared_chunk set data = 'bad'")
    await follow()
    expect(held()).toEqual(pairOf('old'))
    await query("update shared_chunk set data = 'new'")
    await (await follow()).catchUp(signal)
    expect(held()).toEqual(pairOf('new'))
  })

  it("rejects a damaged copy, and a successor without the file doesn't delete it", async () => {
    write(a, BACKUP, 'intact')
    await createPublisher(db, a.root, []).publishAll(signal)
    await query("update shared_chunk set data = 'broken'")
    const follower = await follow()
    expect(follower.status()).toEqual({
      pendingFiles: 1,
      problem: expect.stringContaining('wrong checksum') as string,
    })
    expect(readdirSync(join(b.snapshots, 'home'))).toEqual([])
    await createPublisher(db, b.root, follower.held()).publishAll(signal)
    expect(await query('select from shared_file where content is not null')).toHaveLength(1)
  })

  it("keeps and publishes files that the database doesn't know, and writes none outside its folders", async () => {
    write(b, BACKUP, 'only here')
    await query("insert into shared_file values ('artifacts/../keys/kek', 1, null, 0, '', 0)")
    await query("insert into shared_chunk values ('interrupted', 0, 'x')")
    const publisher = createPublisher(db, b.root, (await follow()).held())
    await publisher.publishAll(signal)
    await publisher.cleanUp()
    expect(await query("select encode(data, 'escape') as data from shared_chunk")).toEqual([
      { data: 'only here' },
    ])
    expect(existsSync(b.kek)).toBe(true)
  })

  it('restores a deleted key, and passes on neither a damaged nor a regenerated one', async () => {
    await syncBoth()
    const key = read(a, 'keys/coordinator.key')
    write(b, 'keys/coordinator.key', 'damaged')
    await expect(syncSmallFiles(db, b, 'standby')).rejects.toThrow("isn't a 32-byte key")
    rmSync(b.signing)
    await initDataDir(b, SETTINGS)
    await syncBoth()
    rmSync(a.signing)
    await syncBoth()
    expect([read(a, 'keys/coordinator.key'), read(b, 'keys/coordinator.key')]).toEqual([key, key])
  })

  it('keeps the newer key and every removed host when the database goes back in time', async () => {
    await syncBoth()
    await query('create table old_file as table shared_file; create table old_chunk as table shared_chunk')
    write(a, 'keys/coordinator.key', 'ab'.repeat(32))
    openRevocations(a).add(['host-a'])
    await syncSmallFiles(db, a, 'active')
    await query(
      'truncate shared_file, shared_chunk; insert into shared_file table old_file; insert into shared_chunk table old_chunk',
    )
    openRevocations(b).add(['host-b'])
    await syncBoth()
    await syncBoth()
    expect(String(read(b, 'keys/coordinator.key'))).toBe('ab'.repeat(32))
    expect([a, b].map((home) => openRevocations(home).all().toSorted().join())).toEqual([
      'host-a,host-b',
      'host-a,host-b',
    ])
  })
})
