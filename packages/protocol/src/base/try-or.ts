/** Returns what `read` returns, or `fallback` if it throws. */
export const tryOr = <T, F>(read: () => T, fallback: F): T | F => {
  try {
    return read()
  } catch {
    return fallback
  }
}
