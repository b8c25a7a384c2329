import { spawnSync } from 'node:child_process'
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { statfs, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { randomUUID } from 'node:crypto'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { STEPS } from '@drover/protocol'
import { encodeBackupHeader } from '@drover/protocol/node'
import { newManifestKeys, writeTestArchive } from '@drover/test/kit/coordinator/archives.ts'
import { createMemoryLog } from '@drover/test/kit/coordinator/memory-log.ts'
import type { BackupStore } from '../../fleet/backup-store.ts'
import { STORAGE_TIMEOUT_MS } from './storage-errors.ts'
import { createFolderBackupStore } from './folder-store.ts'

const SNAPSHOT = STEPS['snapshot.copy'].example.snapshot
const fixture = { folder: '' }
beforeEach(() => {
  fixture.folder = mkdtempSync(join(tmpdir(), 'drover-copies-'))
  mkdirSync(join(fixture.folder, 'home'))
})
afterEach(() => rmSync(fixture.folder, { recursive: true }))

const keys = newManifestKeys()
const storeAt = (root: string, freeBytes = async (_path: string): Promise<number> => 0): BackupStore =>
  createFolderBackupStore(root, { keys, log: createMemoryLog().log, freeBytes })
const uploadPath = (cluster: string): string =>
  join(fixture.folder, cluster, `${SNAPSHOT.name}.${SNAPSHOT.sha256.slice(0, 12)}.part`)
const body = (text: string): Readable => Readable.from([Buffer.from(text)])
const WEEK_MS = 7 * 86_400_000

it('keeps the bytes of an upload that broke off, resumes it, and deletes it after a week', async () => {
  const store = storeAt(fixture.folder)
  const broken = async function* (): AsyncGenerator<Uint8Array> {
    yield* body('0123')
    throw new Error('the line is dead')
  }
  await expect(store.append(SNAPSHOT, 0, broken())).rejects.toThrow('the line is dead')
  await store.append({ ...SNAPSHOT, sha256: 'b'.repeat(64) }, 0, body('other'))
  expect(await store.uploadedBytes(SNAPSHOT)).toBe(4)
  expect(await store.append(SNAPSHOT, 3, body('3456'))).toBe(7)
  expect(await text((await store.readUpload(SNAPSHOT)).data)).toBe('0123456')
  expect(await store.removeStaleUploads(Date.now() + WEEK_MS - 60_000)).toBe(0)
  expect(await store.removeStaleUploads(Date.now() + WEEK_MS + 60_000)).toBe(2)
})

it('after a crash, lists the archive that was written last, removes the one it replaced, and leaves a foreign one', async () => {
  const folder = join(fixture.folder, 'home')
  const name = 'a'
  await writeTestArchive(folder, keys, { name, at: 9000, epoch: 1 })
  const last = await writeTestArchive(folder, keys, { name, at: 5000, epoch: 2 })
  const foreign = await writeTestArchive(folder, newManifestKeys(), { name, epoch: 3 })
  writeFileSync(join(folder, `${randomUUID()}.part`), 'unfinished')
  const store = storeAt(fixture.folder)
  expect(await store.list()).toMatchObject([{ uid: 'home.1', archive: last }])
  await store.removeStaleUploads(Date.now())
  expect(readdirSync(folder)).toEqual(
    [last, foreign].flatMap(({ manifest: { id } }) => [`${id}.manifest`, `${id}.tar.age`]),
  )
})

it('lists the backups of older releases by their headers and ignores other files', async () => {
  const complete = join(fixture.folder, 'home', `${SNAPSHOT.name}.copy`)
  writeFileSync(complete, encodeBackupHeader(SNAPSHOT))
  utimesSync(complete, 5, 5)
  writeFileSync(uploadPath('home'), encodeBackupHeader(SNAPSHOT))
  writeFileSync(join(fixture.folder, 'home', 'renamed.copy'), encodeBackupHeader(SNAPSHOT))
  writeFileSync(join(fixture.folder, 'home', 'empty.copy'), '')
  mkdirSync(join(fixture.folder, 'other'))
  writeFileSync(join(fixture.folder, 'other', `${SNAPSHOT.name}.copy`), encodeBackupHeader(SNAPSHOT))
  writeFileSync(join(fixture.folder, 'a-file'), 'of somebody')
  const store = storeAt(fixture.folder)
  expect(await store.list()).toEqual([{ snapshot: SNAPSHOT, since: 5000, legacyPath: complete }])
})

it("lists no backups when the folder doesn't exist", async () => {
  expect(await storeAt(join(fixture.folder, 'none')).list()).toEqual([])
})

describe('an unreadable backup folder', () => {
  const store = (): BackupStore => storeAt(fixture.folder)

  it('an unreadable backup folder throws an error with its path instead of appearing empty', async () => {
    symlinkSync('other', join(fixture.folder, 'other'))
    const message = `${join(fixture.folder, 'other')} can't be used for snapshot backups (too many symbolic links encountered).\nCheck its disk`
    await expect(store().list()).rejects.toThrow(message)
    await expect(store().removeStaleUploads(0)).rejects.toThrow(message)
    await expect(
      store().uploadedBytes({ ...SNAPSHOT, cluster: 'other' as typeof SNAPSHOT.cluster }),
    ).rejects.toThrow('ELOOP')
  })

  it('throws when the root backup folder is unreadable', async () => {
    const file = join(fixture.folder, 'file')
    writeFileSync(file, '')
    await expect(storeAt(file).list()).rejects.toThrow(`${file} can't be used`)
  })

  it("ignores an unreadable entry whose name isn't a cluster name", async () => {
    symlinkSync('lost+found', join(fixture.folder, 'lost+found'))
    expect(await store().list()).toEqual([])
  })

  it("listing backups times out when the storage doesn't respond", async () => {
    // Opening a named pipe blocks, as a dead network mount does.
    const pipe = join(fixture.folder, 'home.owner')
    expect(spawnSync('mkfifo', [pipe]).status).toBe(0)
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    const listing = store().list()
    vi.advanceTimersByTime(STORAGE_TIMEOUT_MS)
    vi.useRealTimers()
    await expect(listing).rejects.toThrow(`${fixture.folder} hasn't responded for 20 s`)
    await writeFile(pipe, '')
  })
})

it('rejects a snapshot name that would escape the backup folder', async () => {
  await expect(storeAt(fixture.folder).append({ ...SNAPSHOT, name: '../x' }, 0, body(''))).rejects.toThrow(
    /lower-case/,
  )
})

it('accepts an upload only if the space reserved for the database stays free', async () => {
  const withFree = (bytes: number) => storeAt(fixture.folder, async () => bytes)
  await withFree(400_000_000).requireSpace(100_000_000)
  await expect(withFree(300_000_000).requireSpace(100_000_000)).rejects.toThrow(
    'the coordinator has 286 MB free for copies and needs 352 MB',
  )
})

it('checks free space before the backup folder exists', async () => {
  const free = async (path: string): Promise<number> => (await statfs(path)).bavail * 10 ** 12
  await expect(storeAt(join(fixture.folder, 'new'), free).requireSpace(1)).resolves.toBeUndefined()
})

it('creates backup folders and files that only the owner can read', async () => {
  const store = storeAt(fixture.folder)
  const other = { ...SNAPSHOT, cluster: 'other' as typeof SNAPSHOT.cluster }
  await store.append(other, 0, (async function* () {})())
  const modes = [join(fixture.folder, 'other'), uploadPath('other')]
  expect(modes.map((path) => statSync(path).mode & 0o777)).toEqual([0o700, 0o600])
})

const SCRIPT = 'mount -t tmpfs -o size=64k tmpfs "$1/small" && exec "$2" "$1/append.mjs" "$1"'
const PROGRAM = `
import { readdirSync } from 'node:fs'
import { Readable } from 'node:stream'
import { createFolderBackupStore } from ${JSON.stringify(fileURLToPath(new URL('folder-store.ts', import.meta.url)))}
const folder = process.argv[2] + '/small'
const body = Readable.from(Array.from({ length: 20 }, () => Buffer.alloc(8192, 'a')))
const answer = await createFolderBackupStore(folder, {})
  .append(${JSON.stringify(SNAPSHOT)}, 0, body)
  .catch((error) => error.code)
process.stdout.write(JSON.stringify({ answer, left: readdirSync(folder + '/${SNAPSHOT.cluster}') }))
`

const mayMount = spawnSync('unshare', ['-m', 'true']).status === 0

describe.skipIf(!mayMount)('when the disk fills up', () => {
  it('an upload to a full disk fails with copy.space and is deleted to free space for the database', async () => {
    mkdirSync(join(fixture.folder, 'small'))
    await build({
      stdin: { contents: PROGRAM, loader: 'ts', resolveDir: fixture.folder },
      outfile: join(fixture.folder, 'append.mjs'),
      bundle: true,
      platform: 'node',
      format: 'esm',
      logLevel: 'error',
    })
    const ran = spawnSync('unshare', ['-m', 'sh', '-c', SCRIPT, 'sh', fixture.folder, process.execPath], {
      encoding: 'utf8',
    })
    expect([ran.status, ran.stderr]).toEqual([0, ''])
    expect(JSON.parse(ran.stdout)).toEqual({ answer: 'copy.space', left: [] })
  })
})
