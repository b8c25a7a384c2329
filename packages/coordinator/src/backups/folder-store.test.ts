import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, statSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs'
import { statfs, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { STEPS } from '@drover/protocol'
import { encodeBackupHeader } from '@drover/protocol/node'
import type { BackupStore } from './backup-store.ts'
import { STORAGE_TIMEOUT_MS } from './storage-errors.ts'
import { backupFilePath, createFolderBackupStore } from './folder-store.ts'

// Behaviour common to all backup stores is tested in test/contracts/copies.
const SNAPSHOT = STEPS['snapshot.copy'].example.snapshot
const fixture = { folder: '' }
beforeEach(() => {
  fixture.folder = mkdtempSync(join(tmpdir(), 'drover-copies-'))
  mkdirSync(join(fixture.folder, 'home'))
})
afterEach(() => rmSync(fixture.folder, { recursive: true }))

it('lists backups by their headers and ignores other files', async () => {
  const complete = backupFilePath(fixture.folder, SNAPSHOT, 'whole')
  writeFileSync(complete, encodeBackupHeader(SNAPSHOT))
  utimesSync(complete, 5, 5)
  writeFileSync(backupFilePath(fixture.folder, SNAPSHOT, 'begun'), encodeBackupHeader(SNAPSHOT))
  writeFileSync(join(fixture.folder, 'home', 'renamed.copy'), encodeBackupHeader(SNAPSHOT))
  writeFileSync(join(fixture.folder, 'home', 'empty.copy'), '')
  mkdirSync(join(fixture.folder, 'other'))
  writeFileSync(join(fixture.folder, 'other', `${SNAPSHOT.name}.copy`), encodeBackupHeader(SNAPSHOT))
  writeFileSync(join(fixture.folder, 'a-file'), 'of somebody')
  const store = createFolderBackupStore(fixture.folder, async () => 0)
  expect(await store.list()).toEqual([{ snapshot: SNAPSHOT, since: 5000 }])
})

it("lists no backups when the folder doesn't exist", async () => {
  expect(await createFolderBackupStore(join(fixture.folder, 'none'), async () => 0).list()).toEqual([])
})

describe('an unreadable backup folder', () => {
  const store = (): BackupStore => createFolderBackupStore(fixture.folder, async () => 0)

  it('an unreadable backup folder throws an error with its path instead of appearing empty', async () => {
    symlinkSync('other', join(fixture.folder, 'other'))
    const message = `${join(fixture.folder, 'other')} can't be used for snapshot backups (ELOOP).\nCheck its disk`
    await expect(store().list()).rejects.toThrow(message)
    await expect(store().removeStaleUploads(0)).rejects.toThrow(message)
    await expect(
      store().uploadedBytes({ ...SNAPSHOT, cluster: 'other' as typeof SNAPSHOT.cluster }),
    ).rejects.toThrow('ELOOP')
  })

  it('throws when the root backup folder is unreadable', async () => {
    const file = join(fixture.folder, 'file')
    writeFileSync(file, '')
    await expect(createFolderBackupStore(file, async () => 0).list()).rejects.toThrow(`${file} can't be used`)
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

it('rejects a snapshot name that would escape the backup folder', () => {
  expect(() => backupFilePath(fixture.folder, { ...SNAPSHOT, name: '../x' }, 'whole')).toThrow(/lower-case/)
})

it('accepts an upload only if the space reserved for the database stays free', async () => {
  const withFree = (bytes: number) => createFolderBackupStore(fixture.folder, async () => bytes)
  await withFree(400_000_000).requireSpace(100_000_000)
  await expect(withFree(300_000_000).requireSpace(100_000_000)).rejects.toThrow(
    'the coordinator has 286 MB free for copies and needs 352 MB',
  )
})

it('checks free space before the backup folder exists', async () => {
  const free = async (path: string): Promise<number> => (await statfs(path)).bavail * 10 ** 12
  await expect(
    createFolderBackupStore(join(fixture.folder, 'new'), free).requireSpace(1),
  ).resolves.toBeUndefined()
})

it('creates backup folders and files that only the owner can read', async () => {
  const store = createFolderBackupStore(fixture.folder, async () => 0)
  const other = { ...SNAPSHOT, cluster: 'other' as typeof SNAPSHOT.cluster }
  await store.append(other, 0, (async function* () {})())
  const modes = [join(fixture.folder, 'other'), backupFilePath(fixture.folder, other, 'begun')]
  expect(modes.map((path) => statSync(path).mode & 0o777)).toEqual([0o700, 0o600])
})

const SCRIPT = 'mount -t tmpfs -o size=64k tmpfs "$1/small" && exec "$2" "$1/append.mjs" "$1"'
const PROGRAM = `
import { readdirSync } from 'node:fs'
import { Readable } from 'node:stream'
import { createFolderBackupStore } from ${JSON.stringify(fileURLToPath(new URL('folder-store.ts', import.meta.url)))}
const folder = process.argv[2] + '/small'
const body = Readable.from(Array.from({ length: 20 }, () => Buffer.alloc(8192, 'a')))
const answer = await createFolderBackupStore(folder, async () => 0)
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
