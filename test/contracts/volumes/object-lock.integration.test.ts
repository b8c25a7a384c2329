import { DAY_MS } from '@drover/protocol'
import { beforeAll, describe, expect, it } from 'vitest'
import { createS3Client } from '../../../packages/coordinator/src/backups/targets/s3/client.ts'
import { uploadOfBytes } from '../../../packages/coordinator/src/backups/targets/upload.ts'
import { useVolumeSite } from '../../kit/coordinator/volume-site.ts'
import { s3ErrorFault } from '../../kit/s3/faulty-proxy.ts'
import { TEST_S3_CREDENTIALS } from '../../kit/s3/s3-server.ts'
import { findS3Tool } from '../../kit/s3/s3-tools.ts'
import { useS3 } from '../../kit/s3/use-s3.ts'

const { signal } = new AbortController()

// In CI, a missing server is a failure.
describe.skipIf(findS3Tool('weed') === null && process.env['CI'] === undefined)(
  'object lock on SeaweedFS',
  () => {
    const s3 = useS3('weed')
    beforeAll(() => s3.server.createBucket('locked', { hasLock: true }))

    /** Returns the mode and the whole days that are left of each file's lock. */
    const locksIn = async (url: string, prefix = '') => {
      const client = createS3Client(s3.options({ url }))
      const files = await s3.store({ url }).list(prefix, signal)
      return Promise.all(
        files.map(async ({ path }) => {
          const { headers } = await client.call({ method: 'HEAD', path, signal })
          const until = Date.parse(String(headers['x-amz-object-lock-retain-until-date'])) || Date.now()
          return {
            path,
            mode: headers['x-amz-object-lock-mode'],
            days: Math.round((until - Date.now()) / DAY_MS),
          }
        }),
      )
    }

    describe('a cluster with volume backups', () => {
      const site = useVolumeSite()
      const addTarget = async (url: string, days: number) => {
        const lock = { mode: 'governance', days }
        const target = {
          name: 'far',
          url,
          lock,
          endpoint: s3.proxy.endpoint,
          credentials: TEST_S3_CREDENTIALS,
        }
        return site.api('POST /api/v1/backup-targets', target)
      }

      it('has the older files that its new backup needs locked for as long as that backup', async () => {
        const url = 's3://locked/site'
        expect(await addTarget(url, 1)).toMatchObject({ status: 201 })
        await site.apply('')
        await site.runUntil(async () => (await site.volume()).state === 'saved')
        await site.awaitCopies()
        // The first files now have one day left, as if they were 29 days old.
        await site.api('PUT /api/v1/backup-targets/far', { lock: { mode: 'governance', days: 30 } })
        await site.backUp()
        await site.awaitCopies()
        const needed = async () =>
          (await locksIn(url)).filter(({ path }) => /^artifacts\/|\/(?:config$|keys\/|data\/)/.test(path))
        await site.uploads.idle('far')
        const locks = await needed()
        expect(locks.filter(({ path }) => path.includes('/data/'))).toHaveLength(2)
        expect(locks.filter(({ path }) => path.startsWith('artifacts/'))).toHaveLength(1)
        expect(locks.filter(({ days }) => days < 30)).toEqual([])
      })

      it("can't add a locked target whose server doesn't extend locks", async () => {
        s3.proxy.faultOf = (line) =>
          /^PUT .*retention=/.test(line) ? s3ErrorFault(501, 'NotImplemented') : null
        expect((await addTarget('s3://locked/other', 30)).text).toContain("object lock doesn't work")
      })
    })

    it('a lock is extended only when it is about to get too short, and is never shortened or weakened', async () => {
      const url = 's3://locked/store'
      const write = (path: string, lock: { mode: 'governance' | 'compliance'; days: number } | null) =>
        s3.store({ url, lock }).write(path, uploadOfBytes(Buffer.from(path)), signal)
      const files = [
        await write('long', { mode: 'governance', days: 100 }),
        await write('none', null),
        await write('short', { mode: 'governance', days: 2 }),
        await write('strict', { mode: 'compliance', days: 2 }),
      ]
      const store = s3.store({ url, lock: { mode: 'governance', days: 20 } })
      await store.objectLock?.extend(files, signal)
      expect(await locksIn(url)).toEqual([
        { path: 'long', mode: 'GOVERNANCE', days: 100 },
        { path: 'none', mode: 'GOVERNANCE', days: 26 },
        { path: 'short', mode: 'GOVERNANCE', days: 26 },
        { path: 'strict', mode: 'COMPLIANCE', days: 26 },
      ])
      expect(await store.remove(['none'], signal)).toBe(false)
      s3.proxy.requests.length = 0
      await store.objectLock?.extend(files, signal)
      expect(s3.proxy.requests).toEqual([])
      await s3.store({ url, lock: { mode: 'compliance', days: 40 } }).objectLock?.extend(files, signal)
      expect((await locksIn(url)).map(({ days }) => days)).toEqual([100, 51, 51, 51])
    })
  },
)
