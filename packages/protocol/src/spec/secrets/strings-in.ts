/** A string inside parsed YAML or JSON. A key counts too, with the path of its value. */
export type FoundString = {
  readonly path: readonly (string | number)[]
  readonly text: string
  readonly isKey: boolean
}

/** Lists the keys and strings inside a value that pass a test. */
export const stringsIn = (root: unknown, test: (text: string) => boolean): readonly FoundString[] => {
  const found: FoundString[] = []
  const path: (string | number)[] = []
  const walk = (value: unknown): void => {
    if (typeof value === 'string' && test(value)) found.push({ path: [...path], text: value, isKey: false })
    if (typeof value !== 'object' || value === null) return
    for (const [key, inner] of Object.entries(value)) {
      path.push(Array.isArray(value) ? Number(key) : key)
      if (test(key)) found.push({ path: [...path], text: key, isKey: true })
      walk(inner)
      path.pop()
    }
  }
  walk(root)
  return found
}
