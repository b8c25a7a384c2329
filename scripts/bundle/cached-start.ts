// The entry point of the programs that start often. It runs the program with V8's code cache from the folder
// DROVER_COMPILE_CACHE. Node's own compile cache is made before the program runs, so it lacks every function
// that V8 compiles at its first call, which is nearly all of a bundle.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { Script } from 'node:vm'
import { crc32 } from 'node:zlib'

const CHECKSUM_BYTES = 4

// The bundler appends the program as the last line: a comment with the source of a function.
const ownFile = readFileSync(__filename)
const program = ownFile.subarray(ownFile.lastIndexOf('\n') + '\n//'.length)

/** Each command has its own file, because a cache holds only the functions that its first run called. */
const cacheFileOf = (folder: string, args: readonly string[]): string => {
  const command = args.some((arg) => arg === '--help' || arg === '-h') ? '--help' : args[0]
  return join(folder, `${command?.replaceAll(/[^\w-]/g, '') ?? ''}.bin`)
}

/** V8 checks its own version and flags, but would run a damaged cache, or another program's of equal length. */
const checksumOf = (cache: Buffer): Buffer => {
  const checksum = Buffer.alloc(CHECKSUM_BYTES)
  checksum.writeUInt32BE(crc32(cache, crc32(program)))
  return checksum
}

const readCache = (file: string): Buffer | undefined => {
  try {
    const content = readFileSync(file)
    const cache = content.subarray(0, -CHECKSUM_BYTES)
    return checksumOf(cache).equals(content.subarray(-CHECKSUM_BYTES)) ? cache : undefined
  } catch {
    return undefined
  }
}

const writeCache = (file: string, cache: Buffer): void => {
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
    writeFileSync(file, Buffer.concat([cache, checksumOf(cache)]), { mode: 0o600 })
  } catch {
    // The program also works without a cache, as on a full or read-only disk.
  }
}

const folder = process.env['DROVER_COMPILE_CACHE']
const file = folder ? cacheFileOf(folder, process.argv.slice(2)) : undefined
const cachedData = file === undefined ? undefined : readCache(file)
const script = new Script(program.toString('latin1'), { filename: __filename, cachedData })
if (file !== undefined && script.cachedDataRejected !== false)
  process.once('exit', (code) => {
    if (code === 0) writeCache(file, script.createCachedData())
  })
const run = script.runInThisContext() as (...scope: readonly unknown[]) => void
run(require, __filename, __dirname)
