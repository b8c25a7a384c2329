import { expect, it } from 'vitest'
import { createShadowPlanner } from './shadow-plan.ts'

const MB = 2 ** 20
const DATABASES: Record<string, string> = { PG_VERSION: 'PostgreSQL', 'app.db': 'SQLite' }

/** Takes the size of each file in MB. */
const planOf = (files: Record<string, number>, omitted: string[] = []) => {
  const planner = createShadowPlanner(omitted)
  for (const [path, size] of Object.entries(files)) {
    const name = path.split('/').at(-1) ?? ''
    planner.add({
      path,
      bytes: size * MB,
      database: DATABASES[name] ?? null,
      marksCache: name === 'CACHEDIR.TAG',
    })
  }
  const { liveFolders, bytes, totalBytes } = planner.finish()
  return [liveFolders, bytes / MB, totalBytes / MB]
}

it.each([
  ['large media beside SQLite is read live', { 'app.db': 5, 'media/a/film': 900 }, [['media'], 5, 905]],
  ['small uploads are copied', { 'app.db': 5, 'uploads/a': 20 }, [[], 25, 25]],
  [
    'a folder on the way to a database is split',
    { 'a/app.db': 5, 'a/media/film': 900 },
    [['a/media'], 5, 905],
  ],
  ["all of a server's data folder is copied", { 'pg/PG_VERSION': 0, 'pg/pg_xact/0000': 900 }, [[], 900, 900]],
  [
    'a log outside the data folder is copied',
    { 'pg/PG_VERSION': 0, 'wal/000000010000000000000001': 900 },
    [[], 900, 900],
  ],
  ['without a known database, everything is copied', { 'chunks/000001': 900 }, [[], 900, 900]],
  ['a cache counts for nothing', { 'app.db': 5, 'cache/CACHEDIR.TAG': 0, 'cache/x/y': 9 }, [['cache'], 5, 5]],
  [
    'a cache in a large folder counts once',
    { 'app.db': 5, 'media/film': 900, 'media/cache/CACHEDIR.TAG': 0, 'media/cache/y': 9 },
    [['media'], 5, 905],
  ],
])('%s', (_title, files, expected) => {
  expect(planOf(files)).toEqual(expected)
})

it('an excluded folder counts for nothing, unlike one with a longer name', () => {
  expect(planOf({ 'app.db': 5, 'tmp/a': 900, 'tmp2/a': 1 }, ['tmp'])).toEqual([[], 6, 6])
})
