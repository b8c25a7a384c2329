import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { proxySettingsFromEnv } from '@drover/protocol'
import {
  createS3Client,
  type S3Request,
} from '../../../packages/coordinator/src/backups/targets/s3/client.ts'
import type { S3Options } from '../../../packages/coordinator/src/backups/targets/s3/s3-store.ts'
import { createS3Store } from '../../../packages/coordinator/src/backups/targets/s3/s3-store.ts'
import { uploadOfBytes } from '../../../packages/coordinator/src/backups/targets/upload.ts'
import { freePort } from '../free-port.ts'
import { findS3Tool, type S3Tool } from './s3-tools.ts'

export const TEST_S3_CREDENTIALS = { accessKeyId: 'AKIADROVERTEST', secretAccessKey: 'test/secret+key' }

/** A real S3 server on loopback. */
export type S3Server = {
  readonly endpoint: string
  /** Returns the options of a store at this URL, with short retries and the smallest parts that S3 allows. */
  readonly optionsFor: (url: string) => S3Options
  /** A bucket with object lock also keeps versions. */
  readonly createBucket: (name: string, options?: { readonly hasLock: boolean }) => Promise<void>
  readonly request: (url: string, request: Omit<S3Request, 'signal'>) => Promise<unknown>
  readonly stop: () => Promise<void>
}

const START_LIMIT_MS = 100_000

/** Only the S3 port listens on `address`. */
export const weedArguments = async (
  root: string,
  port: number,
  address = '127.0.0.1',
): Promise<readonly string[]> => {
  const { accessKeyId: accessKey, secretAccessKey: secretKey } = TEST_S3_CREDENTIALS
  const identity = {
    name: 'test',
    credentials: [{ accessKey, secretKey }],
    actions: ['Admin', 'Read', 'Write', 'List'],
  }
  writeFileSync(join(root, 's3.json'), JSON.stringify({ identities: [identity] }))
  const ports = new Set([port])
  const names = ['master', 'volume', 'filer'].flatMap((part) => [`${part}.port`, `${part}.port.grpc`])
  while (ports.size < names.length + 2) ports.add(await freePort())
  return [
    ...`server -s3 -ip=127.0.0.1 -ip.bind=127.0.0.1 -s3.ip.bind=${address} -s3.port.iceberg=0`.split(' '),
    ...'-master.telemetry=false -master.electionTimeout=1s -volume.max=200 -volume.minFreeSpace=0'.split(' '),
    ...['s3.port', 's3.port.grpc', ...names].map((name, at) => `-${name}=${String([...ports][at])}`),
    ...['filer', 's3'].map((part) => `-${part}.localSocket=${join(root, `${part}.sock`)}`),
    `-dir=${join(root, 'data')}`,
    `-s3.config=${join(root, 's3.json')}`,
  ]
}

const rcloneArguments = (root: string, port: number): readonly string[] => [
  'serve',
  's3',
  join(root, 'data'),
  '--addr',
  `127.0.0.1:${String(port)}`,
  '--config',
  '/dev/null',
  '--auth-key',
  Object.values(TEST_S3_CREDENTIALS).join(),
]

/** Starts SeaweedFS or `rclone serve s3`, and resolves once its bucket `plain` accepts writes. */
export const startS3Server = async (tool: S3Tool): Promise<S3Server> => {
  const program = findS3Tool(tool)
  if (program === null)
    throw new Error(`${tool} isn't installed: run node scripts/set-up.ts with micromamba on the PATH`)
  const root = mkdtempSync(join(tmpdir(), 'drover-s3-'))
  const port = await freePort()
  mkdirSync(join(root, 'data'))
  const args = tool === 'weed' ? await weedArguments(root, port) : rcloneArguments(root, port)
  const child = spawn(program, args, {
    cwd: root,
    env: { HOME: root, TMPDIR: root },
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  const exited = once(child, 'exit')
  let log = ''
  child.stderr.on('data', (text: Buffer) => (log = (log + text.toString()).slice(-2000)))
  const endpoint = `http://127.0.0.1:${String(port)}`
  const optionsFor = (url: string): S3Options => ({
    url,
    endpoint,
    region: null,
    addressing: null,
    ca: null,
    bandwidth: null,
    lock: null,
    credentials: TEST_S3_CREDENTIALS,
    proxies: proxySettingsFromEnv({}),
    retryMs: 1,
    partBytes: 5 * 1_048_576,
  })
  const { signal } = new AbortController()
  const request: S3Server['request'] = (url, wanted) =>
    createS3Client(optionsFor(url)).call({ ...wanted, signal })
  const createBucket: S3Server['createBucket'] = async (name, options) => {
    const headers = options?.hasLock === true ? { 'x-amz-bucket-object-lock-enabled': 'true' } : {}
    await request(`s3://${name}`, { method: 'PUT', headers })
  }
  const stop = async (): Promise<void> => {
    child.kill('SIGKILL')
    await exited
    // SeaweedFS always puts these in /tmp.
    for (const [, part, number] of args.join(' ').matchAll(/-(\w+)\.port\.grpc=(\d+)/g))
      rmSync(`/tmp/seaweedfs-${String(part)}-grpc-${String(number)}.sock`, { force: true })
    rmSync(root, { recursive: true, force: true })
  }
  for (const deadline = performance.now() + START_LIMIT_MS; ; await sleep(100))
    try {
      await createBucket('plain').catch(() => undefined)
      const store = createS3Store(optionsFor('s3://plain'))
      // SeaweedFS 4.18 accepts one write, and then none until 15 s after its start.
      for (const name of ['first', 'second'])
        await store.write(name, uploadOfBytes(Buffer.from(name)), signal)
      return { endpoint, optionsFor, createBucket, request, stop }
    } catch (error) {
      if (child.exitCode === null && performance.now() < deadline) continue
      await stop()
      throw new Error(`${tool} didn't start: ${log}`, { cause: error })
    }
}
