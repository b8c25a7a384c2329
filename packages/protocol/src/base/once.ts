/** Computes a value on first use and caches it, so that importing a module doesn't allocate it. */
export const once = <T>(make: () => T): (() => T) => {
  let cached: { readonly value: T } | null = null
  return () => (cached ??= { value: make() }).value
}
