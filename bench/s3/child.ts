import { readFileSync, statSync } from 'node:fs'
import { streamFile, writeArchive } from '../../packages/coordinator/src/backups/archives/archive-files.ts'
import { openOwnBackups } from '../../packages/coordinator/src/backups/targets/own-backups.ts'
import { createS3Store, type S3Options } from '../../packages/coordinator/src/backups/targets/s3/s3-store.ts'
import { newManifestKeys, writeTestArchive } from '../../test/kit/coordinator/archives.ts'
import { readProcessMemory } from '../process-stats.ts'

export type S3UploadJob = { readonly snapshot: string; readonly folder: string; readonly options: S3Options }
export type S3UploadResult = {
  readonly archiveMs: number
  readonly totalMs: number
  readonly extraMegabytes: number
}

const { snapshot, folder, options } = JSON.parse(readFileSync(0, 'utf8')) as S3UploadJob
const keys = newManifestKeys()
const { signal } = new AbortController()
const backups = openOwnBackups(createS3Store(options), keys)
// A small backup loads the code first, so that this isn't counted as memory of the upload.
await backups.upload(await writeTestArchive(folder, keys), signal)
const memory = (): number => readProcessMemory(process.pid).anonymous
const before = memory()
const startedAt = performance.now()
const samples = [before]
const sampler = setInterval(() => samples.push(memory()), 20)
const files = [{ path: 'state.db', size: statSync(snapshot).size, data: streamFile(snapshot) }]
const about = { epoch: 1, drover: 'bench', createdAt: Date.now(), recipients: [], cluster: null }
const archive = await writeArchive(folder, { ...about, files }, keys)
const archiveMs = performance.now() - startedAt
await backups.upload(archive, signal)
clearInterval(sampler)
const result: S3UploadResult = {
  archiveMs,
  totalMs: performance.now() - startedAt,
  extraMegabytes: Math.max(...samples) - before,
}
process.stdout.write(JSON.stringify(result))
