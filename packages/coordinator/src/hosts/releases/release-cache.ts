// Downloads files of k3s's releases, and lets hosts read them while they arrive. Every failure here only makes
// the hosts download from upstream themselves.
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, open, readdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { setTimeout as wait } from 'node:timers/promises'
import { errorMessageOf, proxySettingsFromEnv, type Time } from '@drover/protocol'
import { streamDownload } from '@drover/protocol/node'
import type { ReleaseFile } from '../../core/releases/release-files.ts'
import type { Context } from '../../fleet/context.ts'
import { defineFeatureState } from '../../fleet/state/feature-state.ts'
import { describeSpaceShortage, MIB } from '../../system/free-space.ts'
import { openStoredFile, READ_CHUNK_BYTES, type ReadableFile } from '../../system/readable-file.ts'
import { PARTIAL_UPLOAD_SUFFIX } from './artifact-cache.ts'

export type ReleaseCacheDeps = Pick<
  Context,
  'state' | 'dataDir' | 'releases' | 'proxies' | 'freeBytes' | 'now' | 'log'
>

type Progress = {
  state: 'running' | 'done' | 'failed'
  /** The bytes on disk, and the file's size if the server has named it. */
  bytes: number
  total: number | null
  changedAt: Time
}
type Download = { readonly progress: Progress; readonly cancel: () => Promise<void> }

/** The coordinator often shares its disk with k3s, whose installation needs room too. */
const SPARE_DISK_BYTES = 2048 * MIB
const MAX_FILE_BYTES = 1024 * MIB
const RETRY_MS = 60_000
/** How long a host waits for the next byte, before it is left to its own download. */
const STALL_MS = 15_000
const POLL_MS = 100

const downloadsOf = defineFeatureState(() => new Map<string, Download>())

const cachedReleasePath = ({ dataDir }: ReleaseCacheDeps, sha256: string): string =>
  join(dataDir.releaseCache, sha256)

const partialPath = (context: ReleaseCacheDeps, sha256: string): string =>
  `${cachedReleasePath(context, sha256)}${PARTIAL_UPLOAD_SUFFIX}`

/**
 * Fails a download unless the spare space remains once all running downloads are complete. It is checked for
 * each MiB, because sizes are known only from the responses, and other programs fill the disk too.
 */
const requireSpace = async (context: ReleaseCacheDeps, own: Progress): Promise<void> => {
  const free = await context.freeBytes(context.dataDir.releaseCache)
  const awaited = [...downloadsOf(context.state).values()]
    .filter(({ progress }) => progress.state === 'running')
    .reduce((sum, { progress: { bytes, total } }) => sum + (total ?? bytes) - bytes, 0)
  const shortage = describeSpaceShortage(free, SPARE_DISK_BYTES + awaited, "k3s's releases")
  if (shortage === null) return
  // The next download's check must not count this one, or all of them would fail together.
  Object.assign(own, { state: 'failed', changedAt: context.now() })
  throw new Error(shortage)
}

const download = async (
  context: ReleaseCacheDeps,
  { version, name, sha256 }: ReleaseFile,
  { progress, signal }: { readonly progress: Progress; readonly signal: AbortSignal },
): Promise<void> => {
  await mkdir(context.dataDir.releaseCache, { recursive: true, mode: 0o700 })
  await requireSpace(context, progress)
  const content = streamDownload(new URL(context.releases.urlOf(version, name)), {
    proxies: context.proxies ?? proxySettingsFromEnv({}),
    headers: { 'user-agent': 'drover-coordinator' },
    maxBytes: MAX_FILE_BYTES,
    progress: {
      onBytes: (_bytes, total) => Object.assign(progress, { total, changedAt: context.now() }),
    },
    signal,
  })
  const hash = createHash('sha256')
  const partial = partialPath(context, sha256)
  // TLS delivers 16 KiB at a time. The stream writes all that has arrived during its last write at once.
  const file = (await open(partial, 'w', 0o600)).createWriteStream({ flush: true, highWaterMark: MIB })
  const hashed = async function* (): AsyncGenerator<Uint8Array> {
    let checkAt = 0
    for await (const chunk of content) {
      progress.bytes = file.bytesWritten
      if (progress.bytes >= checkAt) {
        await requireSpace(context, progress)
        if (progress.total !== null) checkAt = progress.bytes + MIB
      }
      hash.update(chunk)
      yield chunk
    }
  }
  try {
    await pipeline(hashed, file)
    progress.bytes = file.bytesWritten
    if (hash.digest('hex') !== sha256) throw new Error('it has the wrong SHA-256')
    await rename(partial, cachedReleasePath(context, sha256))
  } finally {
    await rm(partial, { force: true })
  }
}

/** Starts a file's download, unless the coordinator has it, is downloading it, or has just failed to. */
export const startDownload = (context: ReleaseCacheDeps, file: ReleaseFile): void => {
  const { state, dataDir, now, log } = context
  const { sha256, name, version } = file
  const before = downloadsOf(state).get(sha256)?.progress
  if (before?.state === 'running' || (before?.state === 'failed' && now() - before.changedAt < RETRY_MS))
    return
  if ([dataDir.artifacts, dataDir.releaseCache].some((folder) => existsSync(join(folder, sha256)))) return
  const abort = new AbortController()
  const progress: Progress = { state: 'running', bytes: 0, total: null, changedAt: now() }
  const ended = download(context, file, { progress, signal: abort.signal }).then(
    () => Object.assign(progress, { state: 'done' }),
    (error: unknown) => {
      Object.assign(progress, { state: 'failed', changedAt: now() })
      if (abort.signal.aborted) return
      log.warn(
        { error },
        `${name} of ${version} can't be cached, so each host downloads it: ${errorMessageOf(error)}`,
      )
    },
  )
  const cancel = async (): Promise<void> => {
    abort.abort()
    await ended
    downloadsOf(state).delete(sha256)
  }
  downloadsOf(state).set(sha256, { progress, cancel })
}

/** Waits until the download has more than `offset` bytes. Returns false if it ends or stalls before that. */
const awaitBytes = async (
  { now }: ReleaseCacheDeps,
  progress: Progress,
  offset: number,
): Promise<boolean> => {
  while (progress.state === 'running' && progress.bytes <= offset && now() - progress.changedAt < STALL_MS)
    await wait(POLL_MS)
  return progress.state !== 'failed' && progress.bytes > offset
}

/** Opens a file that is cached, or whose download is making progress. Otherwise returns null. */
export const openCachedRelease = async (
  context: ReleaseCacheDeps,
  sha256: string,
): Promise<ReadableFile | null> => {
  const progress = downloadsOf(context.state).get(sha256)?.progress
  if (progress?.state !== 'running' || !(await awaitBytes(context, progress, progress.bytes)))
    return openStoredFile(cachedReleasePath(context, sha256))
  const read = async function* (start: number): AsyncGenerator<Uint8Array> {
    await using file = await open(partialPath(context, sha256)).catch(() =>
      open(cachedReleasePath(context, sha256)),
    )
    for (let position = start; await awaitBytes(context, progress, position);) {
      const { buffer, bytesRead } = await file.read({ buffer: Buffer.alloc(READ_CHUNK_BYTES), position })
      position += bytesRead
      yield buffer.subarray(0, bytesRead)
      // A reader that follows the download closely would send it in small pieces, at many times the cost.
      if (bytesRead < READ_CHUNK_BYTES && progress.state === 'running') await wait(POLL_MS)
    }
    if (progress.state !== 'done') throw new Error("the coordinator's download has broken off")
  }
  return { size: progress.total, read: (start) => Readable.from(read(start), { objectMode: false }) }
}

/** Lists the hashes of the files that are cached or were asked for, including those that a crash cut off. */
export const listCachedReleases = async ({
  state,
  dataDir,
}: ReleaseCacheDeps): Promise<readonly string[]> => {
  const names = existsSync(dataDir.releaseCache) ? await readdir(dataDir.releaseCache) : []
  return [...new Set([...downloadsOf(state).keys(), ...names.map((name) => name.slice(0, 64))])]
}

export const removeCachedRelease = async (context: ReleaseCacheDeps, sha256: string): Promise<void> => {
  await downloadsOf(context.state).get(sha256)?.cancel()
  for (const path of [partialPath(context, sha256), cachedReleasePath(context, sha256)])
    await rm(path, { force: true })
}

export const cancelDownloads = async ({ state }: ReleaseCacheDeps): Promise<void> => {
  await Promise.all([...downloadsOf(state).values()].map(({ cancel }) => cancel()))
}
