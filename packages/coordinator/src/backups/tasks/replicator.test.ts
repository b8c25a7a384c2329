import { randomBytes } from 'node:crypto'
import {
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { isLaterTerm } from '@drover/protocol/wire'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { backupPathOf, type SignedManifest } from '@drover/protocol/backups'
import { newManifestKeys, writeTestArchive } from '@drover/test/kit/coordinator/archives.ts'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import {
  copyDatabaseManually,
  restartCoordinatorWith,
  restoreDatabaseBackup,
} from '@drover/test/kit/coordinator/restore-backup.ts'
import { markDatabaseRehearsal } from '../../failover/takeover/take-over.ts'
import { storeInCache } from '../../hosts/releases/artifact-cache.ts'
import { writeArtifact } from '../../store/artifacts.ts'
import { readNotificationChannels } from '../../store/notification-channels.ts'
import { findBackupsInTarget } from '../targets/find-backups.ts'
import { createFolderStore, folderErrorOf } from '../targets/folder-store.ts'
import { selectUploads } from '../targets/select-copies.ts'
import { createUploadTask } from './replicator.ts'
import { createThrottle } from '../targets/upload.ts'
import { openOwnBackups } from '../targets/own-backups.ts'
import { TargetDownError, unusable } from '../targets/target-store.ts'
import { coordinatorArchivesOf } from '../archives/local-archives.ts'

const fixture = {} as {
  coordinator: TestCoordinator
  root: string
  task: ReturnType<typeof createUploadTask>
  stop: AbortController
}
const { signal } = new AbortController()
const QUARTER_HOUR_MS = 900_000

const call = async (line: Parameters<typeof callApi>[1], body?: object) =>
  callApi(fixture.coordinator, line, { token: await fixture.coordinator.token('admin'), body })
const add = (name: string, more = {}) => {
  mkdirSync(join(fixture.root, name), { recursive: true })
  return call('POST /api/v1/backup-targets', { name, url: join(fixture.root, name), ...more })
}
const newArchive = async (options: Parameters<typeof writeTestArchive>[2] = {}) => {
  const { keys, state } = fixture.coordinator.context
  const archive = await writeTestArchive(join(fixture.root, 'local'), keys, options)
  coordinatorArchivesOf(state).set(archive.manifest.id, archive)
  return archive
}
const location = () => {
  const found = fixture.coordinator.context.state.backupLocations.get('target/nas')
  if (found?.kind !== 'folder') throw new Error('the target has no location')
  return found
}
const idsOf = (...backups: readonly SignedManifest[]) => backups.map(({ manifest }) => manifest.id).toSorted()
const copyOf = ({ manifest }: SignedManifest, suffix = '.tar.age') =>
  join(fixture.root, 'nas', backupPathOf(manifest) + suffix)
/** Runs the task a few times after this delay, and returns the ids of the copies in `nas`. */
const runAfter = async (ms: number) => {
  fixture.coordinator.clock.advance(ms)
  for (let round = 0; round < 5; round += 1) {
    await fixture.task.run(fixture.coordinator.context, fixture.stop.signal)
    await fixture.task.idle('nas')
  }
  return idsOf(...location().copies.values())
}

beforeEach(async () => {
  fixture.coordinator = await startTestCoordinator()
  fixture.root = mkdtempSync(join(tmpdir(), 'drover-targets-'))
  fixture.task = createUploadTask()
  fixture.stop = new AbortController()
  await add('nas')
})
afterEach(async () => {
  fixture.stop.abort()
  await fixture.task.idle('a-slow')
  await fixture.coordinator.remove()
  rmSync(fixture.root, { recursive: true })
})

it('neither a slow target nor a damaged archive holds up the others', async () => {
  await add('a-slow', { bandwidth: 50_000 })
  const large = await newArchive({ data: randomBytes(3_000_000) })
  const damaged = await newArchive({ at: 1_770_000_000_000 })
  writeFileSync(damaged.path, 'junk', { flag: 'r+' })
  expect(await runAfter(0)).toEqual(idsOf(large))
  expect(location().error).toContain(`${damaged.manifest.id}: the backup on the coordinator's disk`)
  const later = await newArchive({ cluster: null })
  expect(await runAfter(0)).toEqual(idsOf(large, later))
  const targets = JSON.parse((await call('GET /api/v1/backup-targets')).text) as unknown
  expect(targets).toMatchObject([
    { name: 'a-slow' },
    { backups: 2, pending: 1, retention: { last: 8, monthly: 6 } },
  ])
})

it('the newest backup of each series goes first, and other clusters are left out', async () => {
  const at = (hour: number, cluster: string | null) =>
    newArchive({ cluster, at: 1_770_000_000_000 + hour * 3_600_000 })
  const local = [await at(5, 'home'), await at(4, 'home'), await at(3, 'lab'), await at(2, null)]
  const selected = selectUploads(
    fixture.coordinator.context,
    { clusters: ['home'] as never, retention: { last: 8 } },
    new Map(),
  )
  expect(selected).toEqual([local[0], local[3], local[1]])
})

it('damaged copies are uploaded again, and foreign files are neither listed nor deleted', async () => {
  const all = [await newArchive(), await newArchive(), await newArchive(), await newArchive()] as const
  const [truncated, replaced, rotten, unsigned] = all
  await runAfter(0)
  const foreign = await writeTestArchive(dirname(copyOf(rotten)), newManifestKeys())
  truncateSync(copyOf(truncated), 100)
  writeFileSync(copyOf(unsigned, '.manifest'), rotten.text)
  for (const [archive, seconds] of [
    [replaced, 4e9],
    [rotten, 1],
  ] as const) {
    writeFileSync(copyOf(archive), 'junk', { flag: 'r+' })
    utimesSync(copyOf(archive), seconds, seconds)
  }
  await expect(buffer(location().read(rotten.manifest, signal))).rejects.toMatchObject({
    code: 'copy.damaged',
  })
  expect(await runAfter(QUARTER_HOUR_MS)).toEqual(idsOf(...all))
  for (const archive of all) expect(readFileSync(copyOf(archive))).toEqual(readFileSync(archive.path))
  const found = await findBackupsInTarget({ url: join(fixture.root, 'nas'), env: {} }, signal)
  expect(found.map(({ text }) => text).toSorted()).toEqual(
    [...all, foreign].map(({ text }) => text).toSorted(),
  )
})

it('nothing is written while the folder is unmounted, and the upload continues after a delay', async () => {
  await runAfter(0)
  const nas = join(fixture.root, 'nas')
  const away = join(fixture.root, 'away')
  const archive = await newArchive()
  mkdirSync(dirname(copyOf(archive)), { recursive: true })
  writeFileSync(copyOf(archive, '.tar.age.part'), readFileSync(archive.path).subarray(0, 500))
  renameSync(nas, away)
  mkdirSync(nas)
  expect(await runAfter(0)).toEqual([])
  expect((await call('POST /api/v1/backup-targets/nas/test')).text).toContain("isn't mounted")
  expect([readdirSync(nas), location().error]).toEqual([[], expect.stringContaining("isn't mounted")])
  renameSync(away, nas)
  expect(await runAfter(0)).toEqual([])
  expect([await runAfter(5000), location().error]).toEqual([idsOf(archive), null])
  expect(await location().remove(archive.manifest, signal)).toBe(true)
  expect([readdirSync(dirname(copyOf(archive))), location().copies.size]).toEqual([[], 0])
})

it('a backup of a newer coordinator is listed, and stops the uploads', async () => {
  const newer = await newArchive({ epoch: 1_000_000 })
  await runAfter(0)
  await newArchive()
  fixture.task = createUploadTask()
  fixture.coordinator.context.state.backupLocations.clear()
  expect([await runAfter(0), location().error]).toEqual([
    idsOf(newer),
    expect.stringContaining('newer coordinator'),
  ])
})

it('a change reaches the location, a removal leaves the data, and bad settings are refused', async () => {
  const archive = await newArchive()
  await runAfter(0)
  await call('PUT /api/v1/backup-targets/nas', { retention: { daily: 30 } })
  expect([await runAfter(0), location().retention]).toEqual([
    idsOf(archive),
    { last: 8, daily: 30, weekly: 4, monthly: 6 },
  ])
  for (const [name, settings, cause] of [
    ['nas', {}, 'already a backup target'],
    ['two', { url: join(fixture.root, 'nas/') }, 'already the target nas'],
    ['two', { url: join(fixture.root, 'absent') }, 'there is no folder'],
    ['two', { url: join(fixture.coordinator.root, 'keys') }, 'data directory'],
    ['two', { lock: { mode: 'governance', days: 1 } }, 'a folder has no lock'],
    ['two', { clusters: ['typo'] }, 'no cluster called typo'],
    ['two', { retention: { last: 0, daily: 0, weekly: 0, monthly: 0 } }, 'no backup at all'],
  ] as const)
    expect((await add(name, settings)).text).toContain(cause)
  await call('DELETE /api/v1/backup-targets/nas')
  await expect(runAfter(0)).rejects.toThrow('no location')
  expect(readFileSync(copyOf(archive, '.manifest'), 'utf8')).toBe(archive.text)
})

it("a read-only folder's error has the command that opens the sandbox, and a throttle's streams share its rate", async () => {
  expect(folderErrorOf({ code: 'EROFS' }, '/mnt/my nas').message).toContain(
    "install --allow-folder='/mnt/my nas'",
  )
  const { now, advance } = fixture.coordinator.clock
  const throttle = createThrottle(100_000, { now, wait: async (ms) => advance(ms) })
  const start = now()
  await Promise.all([1, 2].map(() => buffer(throttle([Buffer.alloc(500_000)], signal))))
  expect(now() - start).toBe(9950)
})

it('a second target that is a link to the first is refused, and leaves no file', async () => {
  await add('nas')
  symlinkSync(join(fixture.root, 'nas'), join(fixture.root, 'link'))
  const { status, text } = await add('link')
  expect([status, text]).toEqual([409, expect.stringContaining('is already the target nas')])
  expect(readdirSync(join(fixture.root, 'nas'))).toEqual(['.drover-target'])
})

it('a removed target stays removed after a database restore, and one that was added again stays', async () => {
  await add('nas')
  await add('usb')
  const backup = await copyDatabaseManually(fixture)
  for (const name of ['nas', 'usb']) await call(`DELETE /api/v1/backup-targets/${name}`)
  await add('usb')
  await restartCoordinatorWith(fixture)
  expect((await call('GET /api/v1/backup-targets')).json).toMatchObject([{ name: 'usb' }])
  await restoreDatabaseBackup(fixture, backup)
  expect((await call('GET /api/v1/backup-targets')).json).toEqual([])
})

it.each([
  ['is skipped and named', unusable('it is archived'), 1],
  ['fails the listing if the target is down', new TargetDownError('no answer'), null],
])('an unreadable manifest %s', async (_, error, count) => {
  await add('nas')
  const first = await newArchive({ at: 1 })
  await newArchive({ at: 2 })
  const { keys } = fixture.coordinator.context
  const folder = createFolderStore({ url: join(fixture.root, 'nas'), bandwidth: null })
  for (const archive of coordinatorArchivesOf(fixture.coordinator.context.state).values())
    await openOwnBackups(folder, keys).upload(archive, signal)
  const read: typeof folder.read = (file, reading) => {
    if (file.path.includes(first.manifest.id)) throw error
    return folder.read(file, reading)
  }
  const backups = openOwnBackups({ ...folder, read }, keys)
  expect(
    await backups.list(signal).then(
      ({ length }) => length,
      () => null,
    ),
  ).toBe(count)
  expect(backups.unreadable().map(({ path }) => path)).toEqual(
    count === null ? [] : [backupPathOf(first.manifest)],
  )
})

const PROGRAM = Buffer.from('the restic program')
const cacheProgram = async () => {
  const { dataDir, db } = fixture.coordinator.context
  const stored = await storeInCache(dataDir, Readable.from([PROGRAM]))
  await writeArtifact(db, {
    ...stored,
    name: 'restic',
    kind: 'restic',
    version: '1',
    arch: 'amd64',
    addedAt: 0,
  })
  return join(dataDir.artifacts, stored.sha256)
}

it('a target stores restic encrypted, and returns it to a cache that has lost it', async () => {
  const path = await cacheProgram()
  await runAfter(0)
  const copies = globSync(join(fixture.root, 'nas/artifacts/*/*')).map((file) => readFileSync(file))
  expect(copies.map((copy) => [copy.length, copy.equals(PROGRAM)])).toEqual([[PROGRAM.length, false]])
  rmSync(path)
  await runAfter(0)
  expect(readFileSync(path)).toEqual(PROGRAM)
})

it("a rehearsal reads a target and can't change it, stays in its term, and has no notification channels", async () => {
  const old = await newArchive()
  await runAfter(0)
  await call('POST /api/v1/receivers', { name: 'pager', to: 'https://alerts.example.com' })
  const { db, epoch } = fixture.coordinator.context
  expect(await readNotificationChannels(db)).toHaveLength(1)
  await markDatabaseRehearsal(db, { highestEpoch: epoch, previousUrls: [], now: Date.now() })
  await restartCoordinatorWith(fixture)
  fixture.task = createUploadTask()
  const files = () => readdirSync(join(fixture.root, 'nas'), { recursive: true })
  const before = files()
  await Promise.all([newArchive(), cacheProgram()])
  expect(await runAfter(0)).toEqual(idsOf(old))
  await expect(location().remove(old.manifest, signal)).rejects.toThrow("a rehearsal doesn't change a target")
  const { context } = fixture.coordinator
  expect([files(), location().error, await readNotificationChannels(context.db)]).toEqual([before, null, []])
  expect(isLaterTerm(context.epoch, epoch)).toBe(false)
})
