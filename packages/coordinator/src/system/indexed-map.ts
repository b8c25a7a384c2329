/** A map whose values can also be looked up by one of their properties, without a scan. */
export type ReadonlyIndexedMap<K, V, I extends string> = ReadonlyMap<K, V> & {
  /**
   * Returns the values with this key in an index, oldest first. The same array is returned until those values
   * change.
   */
  readonly where: (index: I, key: string) => readonly V[]
}

type SecondaryIndex<V> = {
  readonly keysOf: (value: V) => readonly string[]
  readonly groups: Map<string, readonly V[]>
}

const NONE: readonly never[] = []

const removeFrom = <V>({ groups }: SecondaryIndex<V>, key: string, value: V): void => {
  const rest = (groups.get(key) ?? NONE).filter((one) => one !== value)
  if (rest.length === 0) groups.delete(key)
  else groups.set(key, rest)
}

const replaceIn = <V>(index: SecondaryIndex<V>, before: V | undefined, value: V): void => {
  const keys = new Set(index.keysOf(value))
  if (before !== undefined)
    for (const key of index.keysOf(before)) if (!keys.has(key)) removeFrom(index, key, before)
  for (const key of keys) {
    const group: readonly V[] = index.groups.get(key) ?? NONE
    const at = before === undefined ? -1 : group.indexOf(before)
    index.groups.set(key, at === -1 ? group.concat([value]) : group.with(at, value))
  }
}

/** Keeps its indexes current on every change. Values must be replaced, never mutated. */
export class IndexedMap<K, V, I extends string> extends Map<K, V> {
  readonly #indexes: ReadonlyMap<string, SecondaryIndex<V>>

  /** Takes one function per index, which returns the keys under which a value is indexed. */
  constructor(indexes: Readonly<Record<I, SecondaryIndex<V>['keysOf']>>) {
    super()
    const entries = Object.entries<SecondaryIndex<V>['keysOf']>(indexes)
    this.#indexes = new Map(entries.map(([name, keysOf]) => [name, { keysOf, groups: new Map() }]))
  }

  where(index: I, key: string): readonly V[] {
    return this.#indexes.get(index)?.groups.get(key) ?? NONE
  }

  override set(key: K, value: V): this {
    for (const index of this.#indexes.values()) replaceIn(index, this.get(key), value)
    return super.set(key, value)
  }

  override delete(key: K): boolean {
    const value = this.get(key)
    if (value !== undefined)
      for (const index of this.#indexes.values())
        for (const indexKey of index.keysOf(value)) removeFrom(index, indexKey, value)
    return super.delete(key)
  }

  override clear(): void {
    for (const { groups } of this.#indexes.values()) groups.clear()
    super.clear()
  }
}
