import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'

const gzipped = promisify(gzip)

/** A gzip level (0 stores without compression), xz at its best, or xz with the filter for x86 code. */
export type CompressionMethod = 'gzip-0' | 'gzip-1' | 'gzip-6' | 'gzip-9' | 'xz' | 'xz-x86'

const MIN_CACHED_BYTES = 8_000_000

// The xz arguments for each method. The arm64 filter isn't used, because xz before 5.4 (Debian 11, Ubuntu
// 22.04) can't read it. Every version can read the x86 filter.
const XZ_ARGS: Readonly<Record<'xz' | 'xz-x86', readonly string[]>> = {
  xz: ['--lzma2=preset=9e'],
  'xz-x86': ['--x86', '--lzma2=preset=9e'],
}

/** Compresses bytes. Large inputs are cached, because compressing Node with xz takes 80 s. */
export const compress = async (
  bytes: Uint8Array,
  packing: CompressionMethod,
  cache: string,
): Promise<Uint8Array> => {
  if (bytes.byteLength < MIN_CACHED_BYTES || packing === 'gzip-0') return pack(bytes, packing)
  const file = join(cache, `${createHash('sha256').update(bytes).digest('hex')}.${packing}`)
  if (existsSync(file)) return readFileSync(file)
  const packed = await pack(bytes, packing)
  mkdirSync(cache, { recursive: true })
  writeFileSync(`${file}.${String(process.pid)}`, packed)
  renameSync(`${file}.${String(process.pid)}`, file)
  return packed
}

const pack = async (bytes: Uint8Array, packing: CompressionMethod): Promise<Uint8Array> => {
  if (packing === 'xz' || packing === 'xz-x86')
    return pipeThrough(['xz', '--compress', '--stdout', '--threads=1', ...XZ_ARGS[packing]], bytes)
  // At level 9, the gzip program compresses Node 3 % better than Node's zlib. Other levels use zlib, which
  // needs nothing installed.
  if (packing === 'gzip-9') return pipeThrough(['gzip', '-9', '--no-name'], bytes)
  return gzipped(bytes, { level: Number(packing.at(-1)) })
}

const pipeThrough = async (
  [command, ...args]: readonly [string, ...string[]],
  bytes: Uint8Array,
): Promise<Uint8Array> => {
  const child = spawn(command, args, { stdio: ['pipe', 'pipe', 'inherit'] })
  const chunks: Buffer[] = []
  child.stdout.on('data', (chunk: Buffer) => chunks.push(chunk))
  child.stdin.on('error', () => undefined) // an early exit is reported by the exit code
  child.stdin.end(bytes)
  const code = await new Promise<number | null>((resolve, reject) => {
    child.on('error', (cause) =>
      reject(new Error(`${command} is needed to pack, and is not here`, { cause })),
    )
    child.on('close', resolve)
  })
  if (code !== 0) throw new Error(`${command} ended with ${String(code)}`)
  return Buffer.concat(chunks)
}
