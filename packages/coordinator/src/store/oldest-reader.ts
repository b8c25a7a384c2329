/**
 * A migration that names the oldest release that can read the database. Append one in each release that
 * stores a new setting, field or kind. The schema version that it raises is what earlier releases check.
 */
export const oldestReaderSql = (release: string): string =>
  `INSERT INTO setting (key, value) VALUES ('oldest-reader', '"${release}"')
ON CONFLICT (key) DO UPDATE SET value = excluded.value`

export const OLDEST_READER_QUERY = "select value from setting where key = 'oldest-reader'"

/** Completes a sentence about a database. `oldestReader` is the result of {@link OLDEST_READER_QUERY}. */
export const describeNewerDatabase = (schema: number, oldestReader: unknown): string => {
  const release = typeof oldestReader === 'string' ? `${oldestReader.replaceAll('"', '')} or later, ` : ''
  return `was written by a newer version of Drover (${release}schema ${String(schema)})`
}
