import type { StoredObject } from '../../core/snapshots/stored-objects.ts'

/** kine appends a row for each write, and a row's ID is its revision. */
const NEWEST_ROWS_SQL = `SELECT name, id, CAST(value AS BLOB) AS value FROM kine
  WHERE id IN (SELECT MAX(id) FROM kine WHERE name GLOB ? GROUP BY name) AND deleted = 0`

/** Returns the objects in an idle kine database whose keys have one of these prefixes. */
export const readKineObjects = async (
  path: string,
  prefixes: readonly string[],
): Promise<readonly StoredObject[]> => {
  const sqlite = await import('node:sqlite')
  using database = new sqlite.DatabaseSync(path, { readOnly: true })
  return prefixes
    .flatMap((prefix) => database.prepare(NEWEST_ROWS_SQL).all(`${prefix}*`))
    .map((row) => ({
      key: String(row['name']),
      revision: Number(row['id']),
      value: row['value'] as Uint8Array,
    }))
}

/** Overwrites these revisions' values in an idle kine database, all or none. */
export const replaceKineObjects = async (path: string, objects: readonly StoredObject[]): Promise<void> => {
  const sqlite = await import('node:sqlite')
  using database = new sqlite.DatabaseSync(path)
  const update = database.prepare('UPDATE kine SET value = ? WHERE id = ?')
  database.exec('BEGIN')
  for (const { revision, value } of objects) update.run(value, revision)
  database.exec('COMMIT')
}
