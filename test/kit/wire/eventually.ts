/**
 * Polls until `read` returns something other than undefined, null or false. Throws after 20 s, naming the
 * awaited condition.
 */
export const eventually = async <T>(what: string, read: () => T | undefined | null | false): Promise<T> => {
  const end = performance.now() + 20_000
  for (;;) {
    const value = read()
    if (value !== undefined && value !== null && value !== false) return value
    if (performance.now() > end) throw new Error(`did not happen: ${what}`)
    await new Promise((resolve) => setTimeout(resolve, 5))
  }
}
