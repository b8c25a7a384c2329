import { createHash } from 'node:crypto'
import { createReadStream, createWriteStream } from 'node:fs'
import { mkdir, readdir, rename, rm, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { DroverError } from '@drover/protocol'
import { fsyncPath } from '@drover/protocol/node'
import {
  contentsOfCopy,
  type CopyPlan,
  formatCopyFiles,
  isRecordFile,
  repositoryFileAt,
  repositoryHashOf,
  repositoryPathOf,
} from '@drover/protocol/volumes'
import type { CopyContents, RepositoryCopy } from '../../restic.ts'
import { nullIfMissing } from '../errno.ts'
import { createRepositoryClient, type RepositoryClient } from './repository-client.ts'

const listFiles = async (folder: string): Promise<Map<string, number>> => {
  const paths = (await nullIfMissing(readdir(folder, { recursive: true }))) ?? []
  const withSize = async (file: string) =>
    [file, (await stat(join(folder, repositoryPathOf(file)))).size] as const
  return new Map(await Promise.all(paths.flatMap((path) => repositoryFileAt(path) ?? []).map(withSize)))
}

const download = async (client: RepositoryClient, folder: string, file: string): Promise<void> => {
  const partial = join(folder, '.download')
  const path = join(folder, repositoryPathOf(file))
  const hash = createHash('sha256')
  await mkdir(dirname(path), { recursive: true, mode: 0o700 })
  const content = (await client.read(file)).on('data', (chunk: Buffer) => hash.update(chunk))
  await pipeline(content, createWriteStream(partial, { mode: 0o600, flush: true }))
  const sha256 = hash.digest('hex')
  if (sha256 !== (repositoryHashOf(file) ?? sha256))
    throw new DroverError('volume.damaged', `the coordinator's file ${file} is damaged`)
  await rename(partial, path)
  await fsyncPath(dirname(path))
}

const requestPlan = async (client: RepositoryClient, own: ReadonlyMap<string, number>): Promise<CopyPlan> => {
  const files = formatCopyFiles(own)
  const position = createHash('sha256').update(files).digest('hex')
  const plan = (await client.plan(position)) ?? (await client.plan(position, files))
  if (plan === null) throw new DroverError('copy.unreached', 'the coordinator sent no plan for the copy')
  return plan
}

const sum = (sizes: readonly number[]): number => sizes.reduce((total, size) => total + size, 0)

/** Implements `restic.copy`. */
export const copyRepository = async (
  root: string,
  copy: RepositoryCopy,
  signal: AbortSignal,
): Promise<CopyContents> => {
  const folder = root + copy.folder
  const client = createRepositoryClient(copy.access, root)
  const pathOf = (file: string): string => join(folder, repositoryPathOf(file))
  const forEach = async (verb: string, files: readonly string[], work: (file: string) => Promise<void>) => {
    for (const [at, file] of files.entries()) {
      signal.throwIfAborted()
      copy.onProgress(`${verb} file ${String(at + 1)} of ${String(files.length)}`)
      await work(file)
    }
  }
  try {
    const own = await listFiles(folder)
    const { recover, add: sizes, remove, totalBytes: total } = await requestPlan(client, own)
    await forEach('returning', copy.action === 'records' ? recover.filter(isRecordFile) : recover, (file) =>
      client.write(file, createReadStream(pathOf(file)), own.get(file) ?? 0).catch((error: unknown) => {
        if (error instanceof DroverError && error.code === 'copy.damaged') return rm(pathOf(file))
        throw error
      }),
    )
    if (copy.action !== 'update') return contentsOfCopy(own)
    const add = Object.keys(sizes)
    const growth = sum(Object.values(sizes))
    const freed = sum(remove.map((file) => own.get(file) ?? 0))
    // Old files are removed last, because backups need them until their replacements have been downloaded.
    // The extra disk use is therefore only temporary.
    const isBrief = freed > 0
    if (add.length > 0) await copy.checkSpace({ total, growth: growth - freed, isBrief: growth <= freed })
    if (add.length > 0 && isBrief) await copy.checkSpace({ total, growth, isBrief })
    await forEach('fetching', add, async (file) => {
      await copy.checkSpace({ total, growth: sizes[file] ?? 0, isBrief })
      await download(client, folder, file)
    })
    await forEach('removing', remove, (file) => rm(pathOf(file), { force: true }))
    return contentsOfCopy(own)
  } finally {
    client.close()
  }
}
