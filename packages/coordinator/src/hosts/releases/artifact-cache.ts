import { createHash, randomUUID } from 'node:crypto'
import { createWriteStream, existsSync, readdirSync, rmSync } from 'node:fs'
import { rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { type Artifact, DroverError, ROUTES } from '@drover/protocol'
import type { DataDir } from '../../system/data-dir.ts'

/** File name suffix of an upload in progress. */
export const PARTIAL_UPLOAD_SUFFIX = '.part'

/**
 * Removes the partial files that an interrupted import left in the artifact cache, and returns how many there
 * were.
 */
export const removePartialUploads = (folder: string): number => {
  const left = readdirSync(folder).filter((name) => name.endsWith(PARTIAL_UPLOAD_SUFFIX))
  for (const name of left) rmSync(join(folder, name), { force: true })
  return left.length
}

/** Whether a listed artifact has its file. Backups of the coordinator hold the list, but not the files. */
export const isInCache = (dataDir: DataDir, { sha256 }: Artifact): boolean =>
  existsSync(join(dataDir.artifacts, sha256))

/**
 * Streams a file into the cache, named by its hash. If the hash differs from `expected`, this throws and
 * keeps nothing.
 */
export const storeInCache = async (
  { artifacts }: DataDir,
  content: AsyncIterable<Uint8Array>,
  expected?: string,
): Promise<Pick<Artifact, 'sha256' | 'size'>> => {
  const temporary = join(artifacts, `${randomUUID()}${PARTIAL_UPLOAD_SUFFIX}`)
  const hash = createHash('sha256')
  let size = 0
  const measured = async function* (): AsyncGenerator<Uint8Array> {
    for await (const chunk of content) {
      size += chunk.length
      if (size > ROUTES['artifact.import'].bodyLimit)
        throw new DroverError('request.too-large', "an artifact can't be larger than 4 GiB")
      hash.update(chunk)
      yield chunk
    }
  }
  try {
    await pipeline(measured, createWriteStream(temporary, { mode: 0o600, flush: true }))
    const sha256 = hash.digest('hex')
    if (sha256 !== (expected ?? sha256))
      throw new DroverError('binary.hash', `the file has SHA-256 ${sha256}, not ${expected ?? ''}`)
    await rename(temporary, join(artifacts, sha256))
    return { sha256, size }
  } finally {
    await rm(temporary, { force: true })
  }
}
