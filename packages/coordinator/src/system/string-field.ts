/** Returns the string at a key of a JSON object, or null if there is none. */
export const stringFieldOf = (json: unknown, key: string): string | null => {
  const value: unknown =
    typeof json === 'object' && json !== null ? (json as Readonly<Record<string, unknown>>)[key] : null
  return typeof value === 'string' ? value : null
}
