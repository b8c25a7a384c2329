/**
 * Memoizes a function by the identity of its argument, in a WeakMap. Use it only for arguments that are never
 * mutated, such as the rows in the fleet state.
 */
export const onceFor = <S extends object, T>(make: (source: S) => T): ((source: S) => T) => {
  const known = new WeakMap<S, { readonly made: T }>()
  return (source) => {
    const before = known.get(source)
    if (before !== undefined) return before.made
    const made = make(source)
    known.set(source, { made })
    return made
  }
}
