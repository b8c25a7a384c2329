import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { describe, expect, it, onTestFinished } from 'vitest'
import { proxySettingsFromEnv } from '@drover/protocol'
import { backupPathOf } from '@drover/protocol/backups'
import { openOwnBackups } from '../../packages/coordinator/src/backups/targets/own-backups.ts'
import { createS3Client } from '../../packages/coordinator/src/backups/targets/s3/client.ts'
import { bodyOfText, listUploads } from '../../packages/coordinator/src/backups/targets/s3/put-object.ts'
import { createS3Store, type S3Options } from '../../packages/coordinator/src/backups/targets/s3/s3-store.ts'
import { testTarget } from '../../packages/coordinator/src/backups/targets/manage-targets.ts'
import { uploadOfBytes } from '../../packages/coordinator/src/backups/targets/upload.ts'
import { newManifestKeys, writeTestArchive } from '../kit/coordinator/archives.ts'
import { freePort } from '../kit/free-port.ts'
import { s3ErrorFault, startFaultyProxy } from '../kit/s3/faulty-proxy.ts'
import { TEST_S3_CREDENTIALS } from '../kit/s3/s3-server.ts'
import { findS3Tool } from '../kit/s3/s3-tools.ts'
import { type S3Fixture, useS3 } from '../kit/s3/use-s3.ts'
import { certificatePair } from '../kit/tls/certificate-pair.ts'

const { signal } = new AbortController()
const keys = newManifestKeys()
const TWO_PARTS = 6_000_000

const archiveOf = (s3: S3Fixture, bytes: number) =>
  writeTestArchive(s3.folder, keys, { data: randomBytes(bytes) })
const test = async (s3: S3Fixture, change?: Partial<S3Options>) =>
  testTarget(createS3Store(s3.options(change)), signal)
const unfinished = (s3: S3Fixture) => listUploads(createS3Client(s3.options()), '', signal)

const testUploads = (s3: S3Fixture): void => {
  it.each([1000, TWO_PARTS])(
    '%i bytes arrive although each request first fails, and read back',
    async (bytes) => {
      const archive = await archiveOf(s3, bytes)
      const backups = openOwnBackups(s3.store(), keys)
      const isFirst = (line: string) => s3.proxy.requests.filter((one) => one === line).length === 1
      s3.proxy.faultOf = (line) =>
        isFirst(line) ? s3ErrorFault(line.startsWith('POST') ? 200 : 503, 'InternalError') : null
      await backups.upload(archive, signal)
      expect(await backups.list(signal)).toEqual([{ manifest: archive.manifest, text: archive.text }])
      s3.proxy.requests.length = 0
      s3.proxy.faultOf = (line) => (isFirst(line) ? 'cut' : null)
      expect((await buffer(backups.read(archive.manifest, signal))).equals(readFileSync(archive.path))).toBe(
        true,
      )
      expect(await backups.remove(archive.manifest, signal)).toBe(true)
      expect(await s3.store().list('', signal)).toEqual([])
    },
  )

  it.each([
    ['half of it', (body: Buffer) => body.subarray(0, body.length / 2)],
    ['other bytes', (body: Buffer) => randomBytes(body.length)],
  ])(
    'a server that accepts an archive and keeps %s gets no manifest until it is sent again',
    async (_, spoil) => {
      const archive = await archiveOf(s3, 1000)
      const backups = openOwnBackups(s3.store(), keys)
      const direct = s3.store({ endpoint: s3.server.endpoint })
      s3.proxy.faultOf = async (line, body) => {
        if (!line.startsWith('PUT')) return null
        const { etag } = await direct.write(
          `${backupPathOf(archive.manifest)}.tar.age`,
          uploadOfBytes(spoil(body)),
          signal,
        )
        return { status: 200, headers: { etag } }
      }
      await expect(backups.upload(archive, signal)).rejects.toThrow("doesn't hold the bytes")
      expect(await direct.list('', signal)).toHaveLength(1)
      s3.proxy.faultOf = () => null
      await backups.upload(archive, signal)
      expect((await buffer(backups.read(archive.manifest, signal))).length).toBe(archive.manifest.bytes)
    },
  )

  it('an archive that arrived before a crash is not sent again', async () => {
    const archive = await archiveOf(s3, 1000)
    s3.proxy.faultOf = (line) => (/^PUT.*manifest/.test(line) ? { status: 500 } : null)
    await expect(openOwnBackups(s3.store(), keys).upload(archive, signal)).rejects.toThrow('500')
    s3.proxy.faultOf = () => null
    await openOwnBackups(s3.store(), keys).upload(archive, signal)
    expect(s3.proxy.requests.filter((line) => /^PUT.*age$/.test(line))).toHaveLength(1)
  })

  it('a damaged local archive leaves nothing in the bucket, and costs no second transfer', async () => {
    const archive = await archiveOf(s3, TWO_PARTS)
    const backups = openOwnBackups(s3.store(), keys)
    writeFileSync(archive.path, 'junk', { flag: 'r+' })
    await expect(backups.upload(archive, signal)).rejects.toMatchObject({ code: 'copy.damaged' })
    expect([await s3.store().list('', signal), await unfinished(s3)]).toEqual([[], []])
    s3.proxy.requests.length = 0
    await expect(backups.upload(archive, signal)).rejects.toMatchObject({ code: 'copy.damaged' })
    expect(s3.proxy.requests.filter((line) => !line.startsWith('GET'))).toEqual([])
  })

  it('the parts of an interrupted upload are freed once its backup is no longer wanted', async () => {
    const archive = await archiveOf(s3, TWO_PARTS)
    const backups = openOwnBackups(s3.store(), keys)
    s3.proxy.faultOf = (line) => (line.includes('partNumber=2') ? { status: 502 } : null)
    await expect(backups.upload(archive, signal)).rejects.toThrow('502')
    await backups.discardPartial([archive], signal)
    expect(await unfinished(s3)).toHaveLength(1)
    await backups.discardPartial([], signal)
    expect(await unfinished(s3)).toEqual([])
  })
}

const testListing = (s3: S3Fixture): void => {
  it('a listing of more than one page is complete', async () => {
    const store = s3.store({ endpoint: s3.server.endpoint })
    for (let at = 0; at < 1010; at += 10)
      await Promise.all(
        Array.from({ length: 10 }, (_, more) =>
          s3.server.request(s3.url, { method: 'PUT', path: `f${String(at + more)}` }),
        ),
      )
    expect(new Set((await store.list('', signal)).map(({ path }) => path)).size).toBe(1010)
  })
}

const testErrors = (s3: S3Fixture): void => {
  it.each([
    ['stall', 'no data for'],
    [s3ErrorFault(507, 'XMinioStorageFull'), 'is full'],
    [s3ErrorFault(403, 'QuotaExceeded'), 'is full'],
    [
      s3ErrorFault(400, 'AuthorizationHeaderMalformed', '<Region>eu-west-1</Region>'),
      'use --region eu-west-1',
    ],
    [
      s3ErrorFault(403, 'AccessDenied', `<Message>${TEST_S3_CREDENTIALS.accessKeyId}</Message>`),
      /allowed to list.*\[secret\]/,
    ],
    [{ status: 200, body: '<html>Sign in</html>' }, 'check that --endpoint'],
  ] as const)('the error for %o names the cause', async (fault, cause) => {
    s3.proxy.faultOf = () => fault
    await expect(test(s3, fault === 'stall' ? { stallMs: 100 } : {})).rejects.toThrow(cause)
  })

  it.each([
    [{ credentials: { ...TEST_S3_CREDENTIALS, secretAccessKey: 'wrong' } }, 'are wrong or have expired'],
    [{ credentials: { ...TEST_S3_CREDENTIALS, accessKeyId: 'AKIAUNKNOWN' } }, 'are wrong or have expired'],
    [{ now: () => Date.now() - 3_600_000 }, /clocks of .* differ by/],
    [{ url: 's3://absent' }, 'there is no bucket absent'],
    [{ lock: { mode: 'governance', days: 1 } }, "object lock doesn't work"],
  ] as const)('the test of a target with %o names the cause', async (change, cause) => {
    await expect(test(s3, change)).rejects.toThrow(cause)
  })

  it('HTTPS is the default, needs a trusted CA, and goes through the proxy', async () => {
    await expect(test(s3, { endpoint: s3.server.endpoint.slice(7) })).rejects.toThrow("doesn't speak HTTPS")
    const pair = await certificatePair()
    const { endpoint, stop } = await startFaultyProxy(s3.server.endpoint, pair)
    onTestFinished(stop)
    await expect(test(s3, { endpoint })).rejects.toThrow('--ca-file')
    expect(await test(s3, { endpoint, ca: pair.cert })).toEqual([])
    const closed = `http://127.0.0.1:${String(await freePort())}`
    await expect(test(s3, { endpoint: closed })).rejects.toThrow(/can't be reached.*ECONNREFUSED/)
    const proxies = proxySettingsFromEnv({ HTTPS_PROXY: closed })
    await expect(test(s3, { endpoint: 'storage.test', proxies })).rejects.toThrow(`the proxy ${closed}`)
  })
}

for (const tool of ['weed', 'rclone'] as const)
  describe.skipIf(findS3Tool(tool) === null)(`a target on ${tool}`, () => {
    const s3 = useS3(tool)
    testUploads(s3)
    testListing(s3)
    testErrors(s3)

    it.runIf(tool === 'weed')(
      "passes its test with a lock of its own, or with the bucket's default",
      async () => {
        const url = 's3://locked'
        await s3.server.createBucket('locked', { hasLock: true })
        expect(await test(s3, { url, lock: { mode: 'governance', days: 30 } })).toEqual([])
        const rule = '<Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule>'
        const xml = `<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>${rule}</ObjectLockConfiguration>`
        await s3.server.request(url, {
          method: 'PUT',
          query: { 'object-lock': '' },
          body: await bodyOfText(xml),
        })
        expect(await test(s3, { url })).toEqual([expect.stringContaining('locks new files by default')])
      },
    )
  })
