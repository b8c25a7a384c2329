/** A cache for a pure function of a text. `set` adds a result that another thread has computed. */
export type TextCache<T> = {
  readonly get: (text: string, compute: () => T) => T
  readonly set: (text: string, value: T) => void
  /** Removes and returns all entries. */
  readonly takeAll: () => readonly (readonly [string, T])[]
}

/** Creates an LRU cache whose keys total at most `maxLength` characters. */
export const createTextCache = <T>(maxLength: number): TextCache<T> => {
  const values = new Map<string, T>()
  let length = 0
  const remove = (text: string): void => {
    if (values.delete(text)) length -= text.length
  }
  const set = (text: string, value: T): void => {
    remove(text)
    values.set(text, value)
    length += text.length
    for (const oldest of values.keys()) {
      if (length <= maxLength) break
      remove(oldest)
    }
  }
  const get = (text: string, compute: () => T): T => {
    const value = values.get(text) ?? compute()
    set(text, value)
    return value
  }
  const takeAll = (): [string, T][] => {
    const entries = [...values]
    values.clear()
    length = 0
    return entries
  }
  return { get, set, takeAll }
}
