import { randomBytes } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { describe, expect, it } from 'vitest'
import { backupPathOf } from '@drover/protocol/backups'
import { newManifestKeys, writeTestArchive } from '@drover/test/kit/coordinator/archives.ts'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { s3ErrorFault } from '@drover/test/kit/s3/faulty-proxy.ts'
import { TEST_S3_CREDENTIALS } from '@drover/test/kit/s3/s3-server.ts'
import { findS3Tool } from '@drover/test/kit/s3/s3-tools.ts'
import { useS3 } from '@drover/test/kit/s3/use-s3.ts'
import { readSecretIds } from '../../../store/secrets.ts'
import { findBackupsInTarget } from '../find-backups.ts'
import { openOwnBackups } from '../own-backups.ts'
import { createUploadTask } from '../../tasks/replicator.ts'
import { uploadOfBytes } from '../upload.ts'
import { locateBucket } from './client.ts'
import { coordinatorArchivesOf } from '../../archives/local-archives.ts'

const { signal } = new AbortController()
const keys = newManifestKeys()

it.each([
  [{ url: 's3://b1/a/b/' }, 'https://b1.s3.us-east-1.amazonaws.com'],
  [{ url: 's3://b.1', region: 'eu-west-1' }, 'https://s3.eu-west-1.amazonaws.com/b.1'],
  [{ url: 's3://b1', endpoint: 's3.example.com:9000' }, 'https://s3.example.com:9000/b1'],
  [{ url: 's3://b1', endpoint: 'http://s3.example.com/', addressing: 'virtual' }, 'http://b1.s3.example.com'],
] as const)('the bucket of %o is at %s', (address, base) => {
  expect(locateBucket({ endpoint: null, region: null, addressing: null, ...address }).base).toBe(base)
})

// In CI, a missing server is a failure.
describe.skipIf(findS3Tool('weed') === null && process.env['CI'] === undefined)('on SeaweedFS', () => {
  const s3 = useS3('weed')

  it('a new process continues an interrupted upload, and writes the manifest last', async () => {
    const archive = await writeTestArchive(s3.folder, keys, { data: randomBytes(6_000_000) })
    s3.proxy.faultOf = (line) => (line.includes('partNumber=2') ? s3ErrorFault(500, 'InternalError') : null)
    await expect(openOwnBackups(s3.store(), keys).upload(archive, signal)).rejects.toThrow(
      /keeps failing.*500/,
    )
    expect(await s3.store().list('', signal)).toEqual([])
    s3.proxy.faultOf = () => null
    s3.proxy.requests.length = 0
    const backups = openOwnBackups(s3.store(), keys)
    await backups.upload(archive, signal)
    const writes = s3.proxy.requests.filter((line) => line.startsWith('PUT'))
    expect(writes).toEqual([expect.stringContaining('partNumber=2'), expect.stringMatching(/\.manifest$/)])
    expect(s3.proxy.requests.filter((line) => /^GET \/plain\/[^?]*(?:$|\?versionId)/.test(line))).toEqual([])
    expect((await buffer(backups.read(archive.manifest, signal))).length).toBe(archive.manifest.bytes)
  })

  it('a locked backup is found behind junk and delete markers, and an unlocked one is freed', async () => {
    await s3.server.createBucket('locked', { hasLock: true })
    const url = 's3://locked/site'
    const locked = await writeTestArchive(s3.folder, keys)
    const free = await writeTestArchive(s3.folder, keys)
    const store = s3.store({ url })
    const backups = openOwnBackups(store, keys)
    await openOwnBackups(s3.store({ url, lock: { mode: 'compliance', days: 1 } }), keys).upload(
      locked,
      signal,
    )
    await backups.upload(free, signal)
    for (const { path, bytes } of await store.list('', signal)) {
      await store.write(path, uploadOfBytes(randomBytes(bytes)), signal)
      await s3.server.request(url, { method: 'DELETE', path })
    }
    expect(await backups.list(signal)).toHaveLength(2)
    expect([
      await backups.remove(locked.manifest, signal),
      await backups.remove(free.manifest, signal),
    ]).toEqual([false, true])
    expect(await store.list(backupPathOf(free.manifest), signal)).toEqual([])
    const env = {
      AWS_ACCESS_KEY_ID: TEST_S3_CREDENTIALS.accessKeyId,
      AWS_SECRET_ACCESS_KEY: TEST_S3_CREDENTIALS.secretAccessKey,
    }
    const found = await findBackupsInTarget({ url, endpoint: s3.server.endpoint, env }, signal)
    const reads = found.filter(({ text }) => text === locked.text).map(({ read }) => buffer(read(signal)))
    expect((await Promise.all(reads)).map(({ length }) => length)).toEqual([locked.manifest.bytes])
  })

  it.each([
    [{ credentials: { ...TEST_S3_CREDENTIALS, secretAccessKey: 'wrong' } }, 'are wrong or have expired'],
    [{ now: () => Date.now() - 3_600_000 }, /clocks of .* differ by/],
    [{ url: 's3://absent' }, 'there is no bucket absent'],
  ])('with %o, the error names the cause', async (change, cause) => {
    await expect(s3.store(change).list('', signal)).rejects.toThrow(cause)
  })

  it('credentials are tested, used, rotated and deleted, and never shown', async () => {
    const coordinator = await startTestCoordinator()
    const { context } = coordinator
    try {
      const token = await coordinator.token('admin')
      const texts: string[] = []
      const call = async (line: Parameters<typeof callApi>[1], body?: object) => {
        const { status, text } = await callApi(coordinator, line, { token, body })
        texts.push(text)
        return status
      }
      const target = { name: 'far', url: s3.url, endpoint: s3.server.endpoint }
      const wrong = { credentials: { ...TEST_S3_CREDENTIALS, secretAccessKey: 'wrong-secret' } }
      expect(await call('POST /api/v1/backup-targets', { ...target, ...wrong })).toBe(422)
      expect(await call('POST /api/v1/backup-targets', { ...target, credentials: TEST_S3_CREDENTIALS })).toBe(
        201,
      )
      expect(await s3.store().list('', signal)).toEqual([])
      expect(await call('PUT /api/v1/backup-targets/far', wrong)).toBe(422)
      expect(await call('POST /api/v1/backup-targets/far/test')).toBe(200)
      expect(await call('PUT /api/v1/backup-targets/far', { credentials: TEST_S3_CREDENTIALS })).toBe(200)
      const archive = await writeTestArchive(s3.folder, context.keys, { cluster: null })
      coordinatorArchivesOf(context.state).set(archive.manifest.id, archive)
      const task = createUploadTask()
      const copies = () =>
        task.run(context, signal).then(() => context.state.backupLocations.get('target/far')?.copies.size)
      await expect.poll(copies).toBe(1)
      await task.idle('far')
      for (const line of [
        'GET /api/v1/backup-targets',
        'DELETE /api/v1/backup-targets/far',
        'GET /api/v1/audit',
      ] as const)
        expect(await call(line)).toBe(200)
      expect(texts.at(-1)).toContain('target.update')
      expect(JSON.stringify([texts, coordinator.lines])).not.toMatch(/AKIADROVER|test\/secret|wrong-secret/)
      expect(await readSecretIds(context.db)).toEqual([])
      expect(await s3.store().list('', signal)).toHaveLength(2)
    } finally {
      await coordinator.remove()
    }
  })
})
