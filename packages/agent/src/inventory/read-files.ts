import { access, open } from 'node:fs/promises'

/**
 * Reads up to `limit` bytes of a file in /proc, /sys or a config folder. Returns null if it is missing or
 * unreadable. It reads until EOF, because /proc files report no size.
 */
export const readText = async (path: string, limit = 1_048_576): Promise<string | null> => {
  await using file = await open(path, 'r').catch(() => null)
  if (file === null) return null
  try {
    const chunks: Buffer[] = []
    let length = 0
    while (length < limit) {
      const { bytesRead, buffer } = await file.read(Buffer.allocUnsafe(Math.min(65_536, limit - length)))
      if (bytesRead === 0) break
      chunks.push(buffer.subarray(0, bytesRead))
      length += bytesRead
    }
    return Buffer.concat(chunks).toString('utf8')
  } catch {
    return null
  }
}

/** Reads a file with one number, such as a sysctl. Returns NaN if it is missing or unreadable. */
export const readNumber = async (path: string): Promise<number> => Number((await readText(path, 64)) ?? 'NaN')

/** Returns the given paths that exist, in the same order. */
export const existingPaths = async (paths: readonly string[]): Promise<ReadonlySet<string>> => {
  const found = await Promise.all(
    paths.map((path) =>
      access(path).then(
        () => [path],
        () => [],
      ),
    ),
  )
  return new Set(found.flat())
}
