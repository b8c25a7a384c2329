import { DroverError } from '@drover/protocol'
import { TAR_BLOCK_BYTES, TAR_END, tarHeader, tarPadding } from '@drover/protocol/node'
import { createByteReader } from './byte-reader.ts'

/** A file in an archive. `data` must have exactly `size` bytes. */
export type ArchiveFile = {
  readonly path: string
  readonly size: number
  readonly data: AsyncIterable<Uint8Array> | Iterable<Uint8Array>
}

export const smallArchiveFile = (path: string, content: string | Uint8Array): ArchiveFile => {
  const bytes = Buffer.from(content)
  return { path, size: bytes.length, data: [bytes] }
}

/** Streams a tar of files that only their owner may read. `mtime` is in seconds. */
export async function* writeTar(files: readonly ArchiveFile[], mtime: number): AsyncGenerator<Uint8Array> {
  for (const { path, size, data } of files) {
    yield tarHeader({ path, size, mtime, mode: 0o600 })
    let written = 0
    for await (const chunk of data) {
      written += chunk.length
      yield chunk
    }
    if (written !== size) throw new Error(`${path} has ${String(written)} bytes instead of ${String(size)}`)
    yield tarPadding(size)
  }
  yield TAR_END
}

const SAFE_PATH = /^(?:[\w-][\w.-]*\/)*[\w-][\w.-]*$/

const field = (header: Uint8Array, from: number, to: number): string =>
  Buffer.from(header.subarray(from, to)).toString('latin1').split('\0')[0] ?? ''

const notATar = (): DroverError => new DroverError('copy.damaged', "the backup doesn't contain a valid tar")

/**
 * Yields the files of a tar that {@link writeTar} wrote. What isn't read of a file is skipped, and the source
 * is read to its end, so that its own checks run.
 */
export async function* readTar(source: AsyncIterable<Uint8Array>): AsyncGenerator<ArchiveFile> {
  await using reader = createByteReader(source)
  let left = 0
  const next = async (): Promise<Uint8Array> => {
    const part = await reader.some(left)
    if (part.length === 0) throw notATar()
    left -= part.length
    return part
  }
  const data = async function* (): AsyncGenerator<Uint8Array> {
    for (let more = left > 0; more; more = left > 0) yield await next()
  }
  for (;;) {
    const header = await reader.exactly(TAR_BLOCK_BYTES)
    if (header.length < TAR_BLOCK_BYTES) throw notATar()
    const path = field(header, 0, 100)
    const size = Number.parseInt(field(header, 124, 136), 8)
    if (path === '') break
    if (!SAFE_PATH.test(path) || !(size >= 0)) throw notATar()
    left = size
    yield { path, size, data: data() }
    left += tarPadding(size).length
    for (let more = left > 0; more; more = left > 0) await next()
  }
  while (!(await reader.isAtEnd())) await reader.some(Number.MAX_SAFE_INTEGER)
}
