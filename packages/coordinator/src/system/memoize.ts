/**
 * Memoizes a function by the identity of its argument, in a WeakMap. Use it only for arguments that are never
 * mutated, such as the rows in the fleet state.
 */
export const memoizeByIdentity = <S extends object, T>(compute: (source: S) => T): ((source: S) => T) => {
  const cache = new WeakMap<S, T>()
  return (source) => cache.getOrInsertComputed(source, compute)
}
