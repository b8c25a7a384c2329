/** Any JSON object. */
export type Json = { readonly [key: string]: unknown }

/** A Kubernetes object as it is stored: plain JSON. */
export type KubeObject = Json & { readonly metadata: Json & { readonly name: string } }

/** Narrows to a JSON object that is not a list. */
export const isJsonObject = (value: unknown): value is Json =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** Returns the nested object at a key path, or an empty object if there is none. */
export const objectAt = (value: unknown, ...keys: readonly string[]): Json => {
  const found = keys.reduce<unknown>((at, key) => (isJsonObject(at) ? at[key] : undefined), value)
  return isJsonObject(found) ? found : {}
}

/** Returns the value if it is a string, or else the fallback. */
export const stringOr = (value: unknown, fallback = ''): string =>
  typeof value === 'string' ? value : fallback

/** Returns the objects in the array at a key path, or an empty list if there is none. */
export const objectListAt = (value: unknown, ...keys: readonly string[]): Json[] => {
  const found = keys.reduce<unknown>((at, key) => (isJsonObject(at) ? at[key] : undefined), value)
  return Array.isArray(found) ? found.filter(isJsonObject) : []
}

/** Parses JSON, and returns an empty object if the value isn't an object. */
export function parseJsonObject(text: string): Json {
  const value: unknown = JSON.parse(text)
  return isJsonObject(value) ? value : {}
}

/** Parses a Kubernetes object. Returns undefined if the JSON is invalid or has no `metadata.name`. */
export function parseKubeObject(text: string): KubeObject | undefined {
  try {
    const value: unknown = JSON.parse(text)
    if (!isJsonObject(value)) return undefined
    const metadata = objectAt(value, 'metadata')
    const name = metadata['name']
    return typeof name === 'string' ? { ...value, metadata: { ...metadata, name } } : undefined
  } catch {
    return undefined
  }
}

/** JSON merge patch (RFC 7386): null removes, objects merge, anything else replaces. */
export function mergePatch(target: unknown, patch: unknown): unknown {
  if (!isJsonObject(patch)) return patch
  const result: Record<string, unknown> = isJsonObject(target) ? { ...target } : {}
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete result[key]
    else result[key] = mergePatch(result[key], value)
  }
  return result
}
