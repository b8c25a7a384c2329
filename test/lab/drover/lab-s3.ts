import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { TEST_S3_CREDENTIALS, weedArguments } from '../../kit/s3/s3-server.ts'
import type { Lab } from '../lab.ts'
import { until } from '../until.ts'

const PORT = 8333
const { accessKeyId, secretAccessKey } = TEST_S3_CREDENTIALS

export const S3_CREDENTIALS_FILE = `AWS_ACCESS_KEY_ID=${accessKeyId}\nAWS_SECRET_ACCESS_KEY=${secretAccessKey}\n`

/** Starts SeaweedFS on the lab's admin machine, with the bucket `backups`. Returns its endpoint. */
export const startLabS3 = async (lab: Lab, weed: string, folder: string): Promise<string> => {
  mkdirSync(join(folder, 'data'), { recursive: true })
  const args = await weedArguments(folder, PORT, lab.admin.address)
  lab.admin.spawn([weed, ...args], { cwd: folder, env: { ...process.env, HOME: folder }, stdio: 'ignore' })
  const endpoint = `http://${lab.admin.address}:${String(PORT)}`
  const curl = [
    'curl',
    '-fsS',
    '-m',
    '10',
    '--noproxy',
    '*',
    '--aws-sigv4',
    'aws:amz:us-east-1:s3',
    '-X',
    'PUT',
  ]
  const put = async (path: string, body: string): Promise<boolean> => {
    const user = `${accessKeyId}:${secretAccessKey}`
    const unsigned = 'x-amz-content-sha256: UNSIGNED-PAYLOAD'
    return (
      (await lab.admin.exec([...curl, '-u', user, '-H', unsigned, '-d', body, endpoint + path])).code === 0
    )
  }
  const acceptsWrites = async (): Promise<true | null> => {
    await put('/backups', '')
    return ((await put('/backups/first', '1')) && (await put('/backups/second', '2'))) || null
  }
  await until('SeaweedFS', acceptsWrites, { limitMs: 120_000, everyMs: 1000 })
  return endpoint
}
