import type { ClusterSpec } from '@drover/protocol'

export const valueAt = (spec: ClusterSpec | undefined, path: readonly string[]): unknown =>
  path.reduce<unknown>((at, key) => (typeof at === 'object' && at !== null ? Reflect.get(at, key) : at), spec)

/** Returns a copy with another value at a path, whose parent must exist. */
export const withValueAt = <T>(parent: T, [key, ...rest]: readonly string[], value: unknown): T => {
  if (key === undefined) return value as T
  const child: unknown = withValueAt(Reflect.get(parent as object, key), rest, value)
  return (Array.isArray(parent) ? parent.with(Number(key), child) : { ...parent, [key]: child }) as T
}
