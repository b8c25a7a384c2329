import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { type S3Server, startS3Server, TEST_S3_CREDENTIALS } from '../test/kit/s3/s3-server.ts'
import { findS3Tool } from '../test/kit/s3/s3-tools.ts'
import { type BenchRow, formatMegabytes } from './row.ts'
import type { S3UploadJob, S3UploadResult } from './s3/child.ts'

const run = promisify(execFile)
const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`

const appendRandom = (file: string, megabytes: number): void => {
  for (let left = megabytes; left > 0; left -= 1)
    appendFileSync(file, randomBytes(1_000_000), { flush: left === 1 })
}

/** Gives each upload an empty server, so that the disk holds only one at a time. */
const withServer = async <T>(work: (server: S3Server) => Promise<T>): Promise<T> => {
  const server = await startS3Server('weed')
  try {
    return await work(server)
  } finally {
    await server.stop()
  }
}

const uploadByHand = async (snapshot: string, { endpoint }: S3Server): Promise<number> => {
  const [recipient = ''] = /age1\w+/.exec((await run('age-keygen')).stdout) ?? []
  const env = {
    PATH: process.env['PATH'],
    RCLONE_CONFIG: '/dev/null',
    RCLONE_S3_PROVIDER: 'SeaweedFS',
    RCLONE_S3_ENDPOINT: endpoint,
    RCLONE_S3_ACCESS_KEY_ID: TEST_S3_CREDENTIALS.accessKeyId,
    RCLONE_S3_SECRET_ACCESS_KEY: TEST_S3_CREDENTIALS.secretAccessKey,
  }
  const script = 'set -o pipefail; age -r "$1" "$2" | "$3" rcat :s3:plain/by-hand.age'
  const startedAt = performance.now()
  await run('bash', ['-c', script, 'bash', recipient, snapshot, findS3Tool('rclone') ?? 'rclone'], { env })
  return performance.now() - startedAt
}

const uploadWithDrover = async (snapshot: string, { optionsFor }: S3Server): Promise<S3UploadResult> => {
  const { partBytes: _forTests, ...options } = optionsFor('s3://plain')
  const folder = `${snapshot}.archives`
  const running = run(process.execPath, [fileURLToPath(new URL('s3/child.ts', import.meta.url))])
  running.child.stdin?.end(JSON.stringify({ snapshot, folder, options } satisfies S3UploadJob))
  const { stdout } = await running.finally(() => rmSync(folder, { recursive: true, force: true }))
  return JSON.parse(stdout) as S3UploadResult
}

/** Measures encrypting a snapshot and uploading it to SeaweedFS on loopback, against `age | rclone rcat`. */
export const measureS3Upload = async (megabytes: number): Promise<readonly BenchRow[]> => {
  const root = mkdtempSync(join(tmpdir(), 'drover-bench-s3-'))
  const snapshot = join(root, 'state.db')
  try {
    appendRandom(snapshot, megabytes)
    const byHandMs = await withServer((server) => uploadByHand(snapshot, server))
    const single = await withServer((server) => uploadWithDrover(snapshot, server))
    appendRandom(snapshot, megabytes)
    const double = await withServer((server) => uploadWithDrover(snapshot, server))
    const name = (factor: number, figure: string): string =>
      `${String(factor * megabytes)} MB to S3: ${figure}`
    return [
      { name: name(1, 'age | rclone rcat'), value: seconds(byHandMs) },
      {
        name: name(1, 'Drover, and its share of that speed'),
        value: seconds(single.totalMs),
        ratio: (byHandMs / single.totalMs).toFixed(2),
        limit: '>= 0.70',
      },
      { name: name(1, 'of that, writing the archive'), value: seconds(single.archiveMs) },
      { name: name(1, 'extra memory'), value: formatMegabytes(single.extraMegabytes), limit: '<= 100 MB' },
      { name: name(2, 'extra memory'), value: formatMegabytes(double.extraMegabytes), limit: 'no more' },
    ]
  } finally {
    rmSync(root, { recursive: true, force: true })
  }
}
