import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { parse } from 'yaml'
import type { Snapshot } from '@drover/protocol'
import { serverTokenFingerprint, utf8 } from '@drover/protocol/node'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { newManifestKeys, writeTestArchive } from '@drover/test/kit/coordinator/archives.ts'
import { snapshotMetadataFor } from '@drover/test/kit/coordinator/backup-order.ts'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import {
  readStoredBackup,
  unpackArchive,
  uploadTestBackup,
  writeLegacyBackup,
} from '@drover/test/kit/coordinator/stored-backups.ts'
import { saveArchive, streamFile } from '../archives/archive-files.ts'
import { commit } from '../../fleet/commit.ts'
import { encryptSecret, secretId } from '../../store/secrets.ts'
import { archiveFolderOf } from './backup-folders.ts'
import { convertBackups } from './convert-backups.ts'
import { importArchive } from './install-backup.ts'
import { removeBackup } from './remove-backup.ts'
import { verifyBackups } from './verify-backups.ts'
import { coordinatorArchivesOf } from '../archives/local-archives.ts'

const PLAIN = randomBytes(100_000)
const { signal } = new AbortController()
const fixture = {} as { coordinator: TestCoordinator; free: number }
const freeBytes = async (): Promise<number> => fixture.free
const context = () => fixture.coordinator.context
const snapshotOf = (name: string, token = 'old'): Snapshot => ({
  ...snapshotMetadataFor(PLAIN, { name }),
  datastore: 'sqlite',
  token: serverTokenFingerprint(token),
})
const entry = (name: string) => context().state.backups.get(`home/${name}`)
const files = (): string[] => readdirSync(join(context().dataDir.snapshots, 'home'))
const api = async (line: Parameters<typeof callApi>[1]) =>
  callApi(fixture.coordinator, line, { token: await fixture.coordinator.token('admin') })
const createKey = async (): Promise<string> => String((await api('POST /api/v1/recovery-keys')).json['text'])
const upload = (name: string, token?: string) =>
  uploadTestBackup(fixture.coordinator, snapshotOf(name, token), PLAIN)
const restart = async (): Promise<void> => {
  const { root, clock } = fixture.coordinator
  await fixture.coordinator.stop()
  fixture.coordinator = await startTestCoordinator({ root, clock, freeBytes })
}
const storeToken = async (name: string, value: string): Promise<void> => {
  const secret = { id: secretId('home', name), value: utf8(value), kek: context().keys.kek, now: 1 }
  await commit(context(), { secrets: [await encryptSecret(secret)] })
}

beforeEach(async () => {
  fixture.free = 10 ** 12
  fixture.coordinator = await startTestCoordinator({ freeBytes })
  const { resolved, spec: plain } = buildPlannerInput({ hosts: [] }).input
  const spec = { ...plain, serverOptions: { 'secrets-encryption': true, disable: ["it's"] } }
  const cluster = { name: 'home', uid: 'home.1', revision: 1, generation: 1, spec, resolved, createdAt: 1 }
  await commit(context(), { clusters: [cluster] })
  await storeToken('server-token', 'old')
  await storeToken('server-token-1', 'new')
})
afterEach(() => fixture.coordinator.remove())

it("an archive has its snapshot's token, and instructions that put the data and settings in place once", async () => {
  const key = await createKey()
  await upload('a')
  const unpacked = await unpackArchive(entry('a')?.archive, key)
  expect(Object.keys(unpacked)).toEqual(['RESTORE.txt', 'token', 'spec.yaml', 'k3s-version', 'state.db'])
  const cwd = join(fixture.coordinator.root, 'by-hand')
  mkdirSync(cwd)
  for (const [name, content] of Object.entries(unpacked)) writeFileSync(join(cwd, name), content)
  const [step = ''] = /(?:^ {4}.*\n)+/m.exec(String(unpacked['RESTORE.txt'])) ?? []
  const run = () =>
    execFileSync('sh', ['-c', step.replaceAll(/ \/(etc|var)\//g, ' $1/')], { cwd, stdio: 'pipe' })
  run()
  expect(run).toThrow('File exists')
  const read = (path: string): Buffer => readFileSync(join(cwd, path))
  expect(read('var/lib/rancher/k3s/server/db/state.db').equals(PLAIN)).toBe(true)
  expect(String(read('etc/rancher/k3s/restore-token'))).toBe('old\n')
  expect(parse(String(read('etc/rancher/k3s/config.yaml.d/90-restore.yaml')))).toMatchObject({
    'secrets-encryption': true,
    'cluster-cidr': '10.42.0.0/16',
    disable: ["it's"],
  })
})

it('a backup whose token is unknown is stored without it, and gets it once the coordinator has it', async () => {
  const key = await createKey()
  await upload('a', 'unknown')
  expect(String((await unpackArchive(entry('a')?.archive, key))['RESTORE.txt'])).toContain(
    "didn't have the server token",
  )
  await restart()
  await storeToken('server-token-2', 'unknown')
  await verifyBackups(context(), signal)
  await convertBackups(context(), signal)
  expect(String((await unpackArchive(entry('a')?.archive, key))['token'])).toBe('unknown\n')
})

it('a new recovery key opens the existing backups, which keep their arrival time and are rewritten once', async () => {
  await upload('a')
  const since = entry('a')?.since
  fixture.coordinator.clock.advance(86_400_000)
  const key = await createKey()
  await expect(unpackArchive(entry('a')?.archive, key)).rejects.toMatchObject({ code: 'backup.key' })
  await convertBackups(context(), signal)
  const converted = files()
  await restart()
  await convertBackups(context(), signal)
  expect((await unpackArchive(entry('a')?.archive, key))['state.db']?.equals(PLAIN)).toBe(true)
  expect([files(), converted.length, entry('a')?.since]).toEqual([converted, 2, since])
})

describe('backups of an older release', () => {
  const paths: Record<string, string> = {}
  beforeEach(async () => {
    for (const name of ['a', 'b'])
      paths[name] = writeLegacyBackup(fixture.coordinator, snapshotOf(name), PLAIN)
    await restart()
  })

  it('stay readable and unchanged when there is no room to convert them', async () => {
    fixture.free = 268_435_456 + 2 * PLAIN.length
    await expect(convertBackups(context(), signal)).rejects.toMatchObject({ code: 'copy.space' })
    expect(files()).toEqual(['a.copy', 'b.copy'])
    expect((await readStoredBackup(fixture.coordinator, snapshotOf('a'))).equals(PLAIN)).toBe(true)
  })

  it("aren't held up by a damaged one, and stay until their archive is intact", async () => {
    truncateSync(paths['a'] ?? '', 2000)
    await convertBackups(context(), signal)
    expect(files().filter((name) => name.endsWith('.copy'))).toEqual(['a.copy'])
    // Releases up to 0.37.0 kept the old file beside the archive.
    writeLegacyBackup(fixture.coordinator, snapshotOf('b'), PLAIN)
    await restart()
    truncateSync(entry('b')?.archive?.path ?? '', 2000)
    await convertBackups(context(), signal)
    expect(files().filter((name) => name.endsWith('.copy'))).toEqual(['a.copy', 'b.copy'])
    await verifyBackups(context(), signal)
    await convertBackups(context(), signal)
    expect(files().filter((name) => name.endsWith('.copy'))).toEqual(['a.copy'])
    expect((await readStoredBackup(fixture.coordinator, snapshotOf('b'))).equals(PLAIN)).toBe(true)
  })

  it("don't come back if they are deleted during their conversion", async () => {
    const { uploads, state } = context()
    const { withBackupLock } = uploads
    vi.spyOn(uploads, 'withBackupLock').mockImplementationOnce(async (snapshot, run) => {
      for (const backup of state.backups.values()) await removeBackup(context(), backup, { why: 'deleted' })
      return withBackupLock(snapshot, run)
    })
    await convertBackups(context(), signal)
    expect([files(), state.backups.size]).toEqual([[], 0])
  })
})

describe('an archive from another location', () => {
  const elsewhere = (options: Parameters<typeof writeTestArchive>[2], keys = context().keys) =>
    writeTestArchive(join(fixture.coordinator.root, 'elsewhere'), keys, options)

  it('is imported for its own cluster, unless it is foreign, truncated or would replace an intact one', async () => {
    const own = await elsewhere({ name: 'a' })
    const other = await elsewhere({ name: 'a' })
    const foreign = await elsewhere({}, { ...context().keys, ...newManifestKeys() })
    const bring = (archive: typeof own) => importArchive(context(), archive, streamFile(archive.path))
    await expect(bring(foreign)).rejects.toMatchObject({ code: 'backup.signature' })
    await expect(importArchive(context(), own, Readable.from([]))).rejects.toMatchObject({
      code: 'copy.damaged',
    })
    const { path } = await bring(own)
    await bring(own)
    await expect(bring(other)).rejects.toMatchObject({ code: 'resource.conflict' })
    await bring(await elsewhere({ name: 'a', uid: 'home.0' }))
    expect([entry('a')?.archive?.path, existsSync(path), files().length]).toEqual([path, true, 2])
    expect([...context().state.earlierBackups.keys()]).toEqual(['home.0/a'])
  })

  it('is found at startup in the folder that archiveFolderOf names', async () => {
    for (const archive of [await elsewhere({ name: 'a' }), await elsewhere({ cluster: null })])
      await saveArchive(
        await archiveFolderOf(context().dataDir, archive.manifest),
        archive,
        streamFile(archive.path),
      )
    await restart()
    expect([entry('a')?.archive?.manifest.format, coordinatorArchivesOf(context().state).size]).toEqual([
      1, 1,
    ])
  })
})

it('the API serves both files of a backup as they are stored', async () => {
  await upload('a')
  const { path = '', text } = entry('a')?.archive ?? {}
  expect((await api('GET /api/v1/clusters/home/snapshots/a/manifest')).json).toMatchObject({ text })
  expect((await api('GET /api/v1/clusters/home/snapshots/a/archive')).text).toBe(readFileSync(path, 'utf8'))
  truncateSync(path, 9)
  expect((await api('GET /api/v1/clusters/home/snapshots/a/archive')).json).toMatchObject({
    code: 'copy.damaged',
  })
})

it('recovery keys are asked for, validated and audited, and the last one stays', async () => {
  const isAskedFor = async () => (await api('GET /api/v1/findings')).text.includes('finding.no-recovery-key')
  expect(await isAskedFor()).toBe(true)
  const [first = '', second = ''] = [await createKey(), await createKey()].map(
    (key) => /age1\w+/.exec(key)?.[0],
  )
  const mistyped = first.replace(/.$/, (last) => (last === 'q' ? 'p' : 'q'))
  const statuses = []
  for (const [method, key] of [
    ['PUT', mistyped],
    ['PUT', first],
    ['DELETE', first],
    ['DELETE', first],
    ['DELETE', second],
  ] as const)
    statuses.push((await api(`${method} /api/v1/recovery-keys/${key}`)).status)
  expect([statuses, await isAskedFor()]).toEqual([[400, 200, 200, 404, 409], false])
  const { text } = await api('GET /api/v1/audit')
  expect(text).toContain(first)
  expect(text + JSON.stringify(fixture.coordinator.lines)).not.toContain('AGE-SECRET')
})
