/**
 * A set of keys that only grows. The prediction of a plan adds one key in each of thousands of rounds, so a
 * set shares its storage with those that it has grown from, and sees only the first `size` keys.
 */
export type Progress = { readonly positions: Map<string, number>; readonly size: number }

export const createProgress = (keys: Iterable<string> = []): Progress =>
  addProgress({ positions: new Map(), size: 0 }, keys)

export const hasProgress = (progress: Progress | undefined, key: string): boolean =>
  (progress?.positions.get(key) ?? Infinity) < (progress?.size ?? 0)

/** Returns a set with more keys. The given one keeps its own. */
export const addProgress = (progress: Progress | undefined, keys: Iterable<string>): Progress => {
  const isNewest = progress !== undefined && progress.size === progress.positions.size
  const positions = isNewest ? progress.positions : new Map(progress?.positions.entries().take(progress.size))
  for (const key of keys) positions.getOrInsert(key, positions.size)
  return { positions, size: positions.size }
}

/** True only if `later` has all keys of `earlier`. It compares no keys, so false says nothing. */
export const hasGrownFrom = (later: Progress, earlier: Progress): boolean =>
  later.positions === earlier.positions && later.size >= earlier.size
