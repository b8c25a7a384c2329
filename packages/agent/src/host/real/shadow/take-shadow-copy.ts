// Copies volumes while their pods run, and then pauses them for a last comparison.
import { execFile } from 'node:child_process'
import { realpathSync } from 'node:fs'
import { mkdir, readFile, rm, statfs, writeFile } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import { errorMessageOf } from '@drover/protocol'
import { MIB } from '../../../core/disk-space.ts'
import type { ShadowCopy, ShadowFolder, ShadowOutcome } from '../../restic.ts'
import { errnoOf, nullIfMissing, nullIfMissingSync } from '../errno.ts'
import { SANDBOX_ENV, sandboxed } from '../sandbox.ts'
import { findFreezers, whilePaused } from './pause-pods.ts'
import { isUnchanged, type PassKind, type ShadowIndex, type ShadowTree, updateShadow } from './shadow-tree.ts'

/** On tmpfs, because a power cut may lose the copy's last writes. The next copy then compares every file. */
const INDEX_FOLDER = '/run/drover/shadow-copies'
const MAX_TRIALS = 3
/** A pause also has to freeze the pods, and to check the volume again. */
const TRIAL_SHARE = 0.75
const REPORT_EVERY_MS = 200
const ATTRIBUTES_LIMIT_MS = 120_000

type Tree = ShadowTree & { readonly folder: ShadowFolder; readonly indexFile: string }

type Job = {
  readonly request: ShadowCopy
  readonly trees: readonly Tree[]
  readonly signal: AbortSignal
  writtenBytes: number
}

/**
 * Node can't read extended attributes, so cp copies them. It creates new files empty, and the passes fill or
 * remove those. It fails for every file that vanishes, so its exit code says nothing.
 */
const copyExtendedAttributes = async ({ signal }: Job, tree: Tree): Promise<void> => {
  const jail = `${dirname(tree.copy)}/jail`
  await rm(jail, { recursive: true, force: true })
  for (const folder of ['empty', 'source', 'copy']) await mkdir(`${jail}/${folder}`, { recursive: true })
  const isFolder = (path: string): boolean =>
    nullIfMissingSync(() => realpathSync.native(`${tree.volume}/${path}/.`)) === `${tree.volume}/${path}`
  const mounts = [
    { from: tree.copy, to: '/copy', isReadOnly: false },
    { from: tree.volume, to: '/source', isReadOnly: true },
    ...tree.folder.skipped
      .filter(isFolder)
      .map((path) => ({ from: `${jail}/empty`, to: `/source/${path}`, isReadOnly: true })),
  ]
  const options = ['-R', '-P', '--attributes-only', '--preserve=xattr']
  const [program = '', ...args] = sandboxed({ jail, mounts }, ['/bin/cp', ...options, '/source/.', '/copy'])
  const limits = { signal, timeout: ATTRIBUTES_LIMIT_MS, killSignal: 'SIGKILL' } as const
  await new Promise((resolve) => execFile(program, args, { env: SANDBOX_ENV, ...limits }, resolve))
}

const requireRoom = async ({ trees }: Job): Promise<void> => {
  for (const { copy, folder } of trees) {
    const { bavail, bsize } = await statfs(copy)
    if (bavail * bsize < folder.reserveBytes)
      throw Object.assign(new Error('the disk is nearly full'), { code: 'ENOSPC' })
  }
}

function* updateShadows({ trees }: Job, kind: PassKind): Generator<number> {
  for (const tree of trees) yield* updateShadow(tree, kind)
}

/** Runs a pass while the pods run, and returns how long it took. */
const runPass = async (job: Job, kind: 'first' | 'next'): Promise<number> => {
  const start = performance.now()
  const progress = { reportedAt: start, steps: 0 }
  for (const bytes of updateShadows(job, kind)) {
    job.writtenBytes += bytes
    progress.steps += 1
    if (performance.now() - progress.reportedAt < REPORT_EVERY_MS) continue
    job.signal.throwIfAborted()
    await requireRoom(job)
    const written = String(Math.round(job.writtenBytes / MIB))
    job.request.onProgress(
      `copying before the pause: ${written} MB written, ${String(progress.steps)} parts compared`,
    )
    progress.reportedAt = performance.now()
  }
  return performance.now() - start
}

const pauseAndCompare = async (job: Job): Promise<ShadowOutcome['pause']> => {
  const { trees, request } = job
  const volumes = trees.map(({ volume }) => volume)
  const seen = { otherWriter: false }
  const ms = await whilePaused(findFreezers(volumes, request.pods ?? []), request, (deadline) => {
    for (const bytes of updateShadows(job, 'paused')) {
      job.writtenBytes += bytes
      if (performance.now() > deadline) return false
    }
    const isStill = trees.every(isUnchanged)
    seen.otherWriter = !isStill && performance.now() < deadline
    return isStill
  })
  return ms === null ? { obstacle: seen.otherWriter ? 'other-writer' : 'too-long' } : { ms }
}

const copyAndPause = async (job: Job): Promise<ShadowOutcome['pause']> => {
  for (const tree of job.trees) {
    await mkdir(tree.copy, { recursive: true })
    await copyExtendedAttributes(job, tree)
  }
  await runPass(job, 'first')
  for (let trial = 1; ; trial += 1) {
    const ms = await runPass(job, 'next')
    if (ms <= TRIAL_SHARE * job.request.limitMs) return pauseAndCompare(job)
    if (trial === MAX_TRIALS) return { obstacle: 'too-long', neededMs: Math.ceil(ms / TRIAL_SHARE) }
  }
}

/** Removes the index, so that a copier which is killed leaves none. */
const takeIndex = async (file: string): Promise<ShadowIndex> => {
  const text = await nullIfMissing(readFile(file, 'utf8'))
  await rm(file, { force: true })
  try {
    return new Map(JSON.parse(text ?? '[]') as ShadowIndex)
  } catch {
    return new Map()
  }
}

const openTree = async (root: string, folder: ShadowFolder): Promise<Tree> => {
  const indexFile = `${root}${INDEX_FOLDER}/${basename(dirname(folder.copy))}.json`
  return {
    folder,
    indexFile,
    volume: root + folder.volume,
    copy: root + folder.copy,
    skipped: new Set(folder.skipped.map((path) => Buffer.from(`/${path}`).toString('latin1'))),
    index: await takeIndex(indexFile),
  }
}

/** Implements `restic.shadow`. `root` is prefixed to the host's paths. */
export const takeShadowCopy = async (
  root: string,
  request: ShadowCopy,
  signal: AbortSignal,
): Promise<ShadowOutcome> => {
  const trees = await Promise.all([request, ...(request.others ?? [])].map((one) => openTree(root, one)))
  const job = { request, trees, signal, writtenBytes: 0 }
  const pause = await copyAndPause(job).catch((error: unknown): ShadowOutcome['pause'] => {
    signal.throwIfAborted()
    return ['ENOSPC', 'EDQUOT'].includes(errnoOf(error))
      ? { obstacle: 'no-room' }
      : { obstacle: 'failed', error: errorMessageOf(error).slice(0, 300) }
  })
  await mkdir(root + INDEX_FOLDER, { recursive: true, mode: 0o700 })
  for (const { indexFile, index } of trees)
    await writeFile(indexFile, JSON.stringify([...index])).catch(() => undefined)
  return { pause, writtenBytes: job.writtenBytes }
}
