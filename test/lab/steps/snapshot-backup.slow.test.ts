import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { type SnapshotResponse, SnapshotResponseSchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import * as z from 'zod'
import { finalJournalRecordOf } from '../drover/scheduled-snapshots.ts'
import { type StepJournal, readStepJournals, killAgent } from '../drover/journal-triggers.ts'
import { openSite, type Site } from '../drover/site.ts'
import type { Host } from '../host.ts'
import { skipOrFail } from '../skip-or-fail.ts'
import { until } from '../until.ts'

const SPEC = `cluster: home
k3s: { version: VERSION }
servers: { select: { role: server } }
network: { node: 10.0.0.0/24 }
snapshots: false
`
const LONG_TIMEOUT = { timeoutMs: 280_000 }
/** Script that adds 300 MiB of random data to the datastore, so that its upload takes a while. */
const GROW_DATASTORE_SCRIPT = `const db = new (require('node:sqlite').DatabaseSync)('/var/lib/rancher/k3s/server/db/state.db', { timeout: 20000 });
db.exec('CREATE TABLE filler (x)'); const put = db.prepare('INSERT INTO filler VALUES (randomblob(1048576))'); for (let n = 0; n < 300; n += 1) put.run(); db.close()`

describe.skipIf(skipOrFail())('backing up snapshots from a systemd host to the coordinator', () => {
  let site: Site
  let one: Host
  let since = 0
  const snapshots = async (): Promise<SnapshotResponse[]> =>
    z
      .array(SnapshotResponseSchema)
      .parse(JSON.parse(await site.must(['get', 'snapshots', 'home', '-o', 'json'])))
  const folder = (): string => join(site.adminDir, 'coordinator/snapshots/home')
  const partialUploadBytes = (): number => {
    const name = existsSync(folder())
      ? readdirSync(folder()).find((each) => each.endsWith('.part'))
      : undefined
    return name === undefined ? 0 : statSync(join(folder(), name)).size
  }
  const take = async (): Promise<string> =>
    /manual-[a-z2-7]{16}/.exec(await site.must(['snapshot', 'create', 'home'], LONG_TIMEOUT))?.[0] ?? ''
  const waitForBackup = (name: string): Promise<SnapshotResponse> =>
    until(
      `the copy of ${name}`,
      async () => (await snapshots()).find((one) => one.name === name && one.copied !== null) ?? null,
      { limitMs: 180_000 },
    )
  const backupJournals = (): readonly StepJournal[] =>
    readStepJournals(one, since).filter(({ kind }) => kind === 'snapshot.copy')
  const waitForUploadProgress = (bytes: number): Promise<number> =>
    until('the copy to be under way', () => (partialUploadBytes() > bytes ? partialUploadBytes() : null), {
      everyMs: 5,
      limitMs: 120_000,
    })
  const download = async (name: string, file = name): Promise<string> => {
    const to = join(site.adminDir, `${file}.db`)
    await site.must(['snapshot', 'download', 'home', name, '--to', to], LONG_TIMEOUT)
    return to
  }

  beforeAll(async () => {
    site = await openSite({ name: 'copies', hosts: { one: 'server' } })
    one = site.lab.host('one')
    await site.must(['apply', '-f', site.spec('home', SPEC), '--yes', '--wait'], LONG_TIMEOUT)
  })
  afterAll(() => site.close())

  test('a new snapshot is uploaded to the coordinator automatically and stored encrypted with mode 0600', async () => {
    const taken = await waitForBackup(await take())
    expect(taken.host).toBe('one')
    const archive = join(folder(), readdirSync(folder()).findLast((name) => name.endsWith('.tar.age')) ?? '')
    const file = readFileSync(archive)
    expect(file.includes('SQLite format 3')).toBe(false)
    expect(statSync(archive).mode & 0o777).toBe(0o600)
    expect(await site.must(['get', 'snapshots', 'home'])).toMatch(/one, coordinator/)
  })

  test("a downloaded backup is identical to the snapshot and passes SQLite's integrity check", async () => {
    const [taken] = await snapshots()
    const path = await download(taken?.name ?? '')
    expect(createHash('sha256').update(readFileSync(path)).digest('hex')).toBe(taken?.sha256)
    expect(statSync(path).mode & 0o777).toBe(0o600)
    const database = new DatabaseSync(path, { readOnly: true })
    expect(database.prepare('PRAGMA integrity_check').all()).toEqual([{ integrity_check: 'ok' }])
    database.close()
    const again = await site.drover(['snapshot', 'download', 'home', taken?.name ?? '', '--to', path])
    expect([again.code, again.stderr]).toEqual([2, expect.stringContaining('already exists')])
  })

  test('a backup upload resumes after its process is killed midway', async () => {
    await one.writeFile('/root/fatten.cjs', GROW_DATASTORE_SCRIPT)
    await one.must('/opt/drover/current/node /root/fatten.cjs')
    since = Date.now()
    const name = await take()
    const before = await waitForUploadProgress(30_000_000)
    expect(killAgent(site.lab.name, one, { order: backupJournals()[0]?.id ?? '' })).toBe(1)
    const { bytes } = await waitForBackup(name)
    const ends = await until('the end of the order', () =>
      backupJournals().some((one) => finalJournalRecordOf(one) !== undefined)
        ? backupJournals().flatMap((each) => finalJournalRecordOf(each) ?? [])
        : null,
    )
    expect(ends).toMatchObject([{ type: 'DONE', recovered: true }])
    const sent = (ends[0] as unknown as { result: { bytes: number } }).result.bytes
    expect({ sent, isLess: sent < bytes - before + 4_000_000 }).toMatchObject({ isLess: true })
    await download(name)
  })

  test('a backup upload resumes after a host power cut and a coordinator crash', async () => {
    since = Date.now()
    const name = await take()
    await waitForUploadProgress(30_000_000)
    await site.killCoordinator()
    await one.powerCut()
    expect(partialUploadBytes()).toBeGreaterThan(30_000_000)
    await one.boot()
    await site.startCoordinator()
    await waitForBackup(name)
    await download(name)
  })

  test('a restore uses the backup when the server has lost its local snapshot', async () => {
    const [newest] = await snapshots()
    await one.must('rm -r /var/lib/drover/snapshots')
    await until('the host to say that it has none', async () =>
      (await snapshots()).every((each) => each.host === null) ? true : null,
    )
    const output = await site.must(
      ['restore', 'home', '--latest', '--confirm', 'home', '--wait'],
      LONG_TIMEOUT,
    )
    expect(output).toMatch(/fetch the backup of snapshot .* from the coordinator/)
    expect(output).toMatch(/run run-[a-z2-7]{16} done\nDone: \d+ steps? in .*\nNext: drover .*\n$/)
    expect(await one.must(`sha256sum < /var/lib/drover/snapshots/${newest?.name ?? ''}/state.db`)).toContain(
      newest?.sha256,
    )
    await waitForBackup('restored-2')
  })

  test('a backup is deleted with its snapshot, but outlives the cluster until it is deleted explicitly', async () => {
    const names = (await snapshots()).map((each) => each.name)
    const first = names.find((name) => name.startsWith('manual-')) ?? ''
    const others = names.filter((name) => name !== first)
    await site.must(['snapshot', 'delete', 'home', first, '--confirm', first, '--wait'], LONG_TIMEOUT)
    expect((await snapshots()).map((each) => each.name)).toEqual(others)
    const gone = await site.must(['delete', 'cluster', 'home', '--confirm', 'home', '--wait'], LONG_TIMEOUT)
    expect(gone).toMatch(/the coordinator keeps its backups of home/)
    expect(await one.must('ls -A /var/lib/drover/snapshots')).toBe('')
    const left = await until('the host to say that it has none', async () =>
      (await snapshots()).every((each) => each.host === null) ? snapshots() : null,
    )
    expect(left.map((each) => each.name)).toEqual(others)
    await download(others[0] ?? '', 'after')
    for (const other of others) await site.must(['snapshot', 'delete', 'home', other, '--confirm', other])
    expect(JSON.parse(await site.must(['get', 'snapshots', '-o', 'json']))).toEqual([])
    await expect(snapshots()).rejects.toThrow('there is no cluster called home')
    expect(readdirSync(folder())).toEqual([])
  })
})
