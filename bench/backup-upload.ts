import { type ChildProcess, spawn } from 'node:child_process'
import { createHash, randomBytes } from 'node:crypto'
import {
  closeSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Snapshot } from '@drover/protocol'
import { build } from 'esbuild'
import { startTestCoordinator, type TestCoordinator } from '../test/kit/coordinator/coordinator.ts'
import {
  type BackupUploadOrder,
  listenOnLoopback,
  orderBackupUpload,
  snapshotMetadataFor,
} from '../test/kit/coordinator/backup-order.ts'
import { enrolHost, makeScriptedHost } from '../test/kit/coordinator/scripted-host.ts'
import { toBase64Url } from '@drover/protocol/node'
import { deriveBackupKey } from '../packages/coordinator/src/hosts/orders/secrets/backup-keys.ts'
import type { UploadResult, UploadJob } from './copy/child.ts'
import { readProcessMemory, pidOf } from './process-stats.ts'
import { formatMegabytes, type BenchRow } from './row.ts'

const SNAPSHOT_BYTES = 1_000_000_000
const REQUIRE = "import{createRequire}from'node:module';const require=createRequire(import.meta.url);"

/**
 * Measures the upload of a 1 GB snapshot by the real step, in its own process, to a full coordinator over
 * TLS. Reports the extra memory over the idle process, and the bytes sent after the upload is killed halfway
 * and resumed.
 */
export const measureBackupUpload = async (): Promise<readonly BenchRow[]> => {
  const root = mkdtempSync(join(tmpdir(), 'drover-bench-copy-'))
  const coordinator = await startTestCoordinator()
  try {
    const program = join(root, 'child.mjs')
    await build({
      entryPoints: [fileURLToPath(new URL('copy/child.ts', import.meta.url))],
      outfile: program,
      bundle: true,
      platform: 'node',
      format: 'esm',
      logLevel: 'error',
      banner: { js: REQUIRE },
    })
    const host = makeScriptedHost({ name: 'node-1', ip: '127.0.0.1' })
    await enrolHost(coordinator, host)
    const url = await listenOnLoopback(coordinator)
    const one = putSnapshot(root, 'manual-aaaaaaaaaaaaaaaa')
    const two = putSnapshot(root, 'manual-bbbbbbbbbbbbbbbb')
    const jobOf = (snapshot: Snapshot, order: BackupUploadOrder): UploadJob => ({
      root,
      url,
      snapshot,
      pin: coordinator.context.keys.pin.replace('sha256//', ''),
      ticket: order.authorization.slice('Ticket '.length),
      key: toBase64Url(deriveBackupKey(coordinator.context.keys.kek, snapshot)),
    })
    const uninterrupted = await runUpload(
      program,
      jobOf(one, await orderBackupUpload(coordinator, host, one)),
      () => false,
    )
    const second = jobOf(two, await orderBackupUpload(coordinator, host, two))
    await runUpload(program, second, () => partialUploadBytes(coordinator) > SNAPSHOT_BYTES / 2)
    const bytesAtKill = partialUploadBytes(coordinator)
    const rest = await runUpload(program, second, () => false)
    return [
      {
        name: '1 GB backup: extra memory of the step',
        value: formatMegabytes(uninterrupted.peak - uninterrupted.before),
        limit: '<= 32 MB',
      },
      {
        name: '1 GB backup: time, with two reads and verification',
        value: `${(uninterrupted.ms / 1000).toFixed(1)} s`,
      },
      { name: '1 GB backup: uploaded before the kill', value: formatMegabytes(bytesAtKill / 1e6) },
      { name: '1 GB backup: sent after that', value: formatMegabytes(rest.sent / 1e6), limit: '<= 500 MB' },
      {
        name: '1 GB backup: extra memory when resuming',
        value: formatMegabytes(rest.peak - rest.before),
        limit: '<= 32 MB',
      },
    ]
  } finally {
    await coordinator.remove()
    rmSync(root, { recursive: true, force: true })
  }
}

const putSnapshot = (root: string, name: string): Snapshot => {
  const folder = join(root, 'var/lib/drover/snapshots', name)
  mkdirSync(folder, { recursive: true })
  const hash = createHash('sha256')
  const file = openSync(join(folder, 'state.db'), 'w')
  for (let left = SNAPSHOT_BYTES; left > 0; left -= 1_000_000) {
    const block = randomBytes(1_000_000)
    hash.update(block)
    writeSync(file, block)
  }
  closeSync(file)
  const snapshot: Snapshot = {
    ...snapshotMetadataFor(new Uint8Array(), { name }),
    bytes: SNAPSHOT_BYTES,
    sha256: hash.digest('hex'),
  }
  writeFileSync(join(folder, 'meta.json'), `${JSON.stringify(snapshot)}\n`)
  return snapshot
}

/** Returns the size in bytes of the upload in progress. */
const partialUploadBytes = ({ context }: TestCoordinator): number => {
  const folder = join(context.dataDir.snapshots, 'home')
  const name = readdirSync(folder).find((one) => one.endsWith('.part'))
  return name === undefined ? 0 : statSync(join(folder, name)).size
}

type UploadRun = UploadResult & { readonly peak: number; readonly ms: number }

/**
 * Runs the upload step in a child process and samples its memory every 10 ms. Kills it as soon as
 * `shouldKill` returns true.
 */
const runUpload = (program: string, job: UploadJob, shouldKill: () => boolean): Promise<UploadRun> =>
  new Promise((resolve, reject) => {
    const child: ChildProcess = spawn(process.execPath, [program], { stdio: ['pipe', 'pipe', 'inherit'] })
    const startedAt = performance.now()
    let output = ''
    let peak = 0
    const watch = setInterval(() => {
      if (output.startsWith('begun')) peak = Math.max(peak, memoryNow(child))
      if (shouldKill()) child.kill('SIGKILL')
    }, 10)
    child.stdout?.setEncoding('utf8').on('data', (text: string) => (output += text))
    child.stdin?.end(JSON.stringify(job))
    child.once('error', reject)
    child.once('close', (code, signal) => {
      clearInterval(watch)
      const done = output.split('\n')[1] ?? ''
      if (code !== 0 && signal !== 'SIGKILL') return reject(new Error(`the step ended with ${String(code)}`))
      resolve({
        before: 0,
        sent: 0,
        ...(done === '' ? {} : (JSON.parse(done) as UploadResult)),
        peak,
        ms: performance.now() - startedAt,
      })
    })
  })

const memoryNow = (child: ChildProcess): number => {
  try {
    return readProcessMemory(pidOf(child)).anonymous || 0 // NaN while the process is exiting
  } catch {
    return 0 // the process has just exited
  }
}
