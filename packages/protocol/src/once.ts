/** Computes a value on first use and caches it, so that importing a module doesn't allocate it. */
export const once = <T>(make: () => T): (() => T) => {
  let made: { readonly value: T } | null = null
  return () => (made ??= { value: make() }).value
}
