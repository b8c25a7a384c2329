import { access } from 'node:fs/promises'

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
