import { expect, it } from 'vitest'
import { planShadow } from './shadow-plan.ts'
import { addToSurvey, findChangedPaths, startSurvey } from './survey.ts'

const MB = 2 ** 20
const DATABASES: Record<string, string> = { PG_VERSION: 'PostgreSQL', 'app.db': 'SQLite' }

/** Takes a number for each file, which is both its size in MB and its time. From 1000 on, it is recent. */
const surveyOf = (files: Record<string, number>) => {
  const survey = startSurvey(1000)
  for (const [path, number] of Object.entries(files)) {
    const name = path.split('/').at(-1) ?? ''
    const kind = {
      database: DATABASES[name] ?? null,
      marksCache: name === 'CACHEDIR.TAG',
      isMapped: name === 'mapped',
    }
    addToSurvey(survey, { path, bytes: number * MB, changedMs: number, ...kind })
  }
  return survey
}

const planOf = (files: Record<string, number>, rewritten: string[] | 'all' = []) => {
  const { liveFolders, bytes, totalBytes } = planShadow(surveyOf(files), rewritten)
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
  [
    'without a database too, a large folder is read live',
    { state: 1, 'media/film': 900 },
    [['media'], 1, 901],
  ],
  ['a volume of many large parts is read live as a whole', { 'a/film': 200, 'b/film': 200 }, [[''], 0, 400]],
  ['a cache counts for nothing', { 'app.db': 5, 'cache/CACHEDIR.TAG': 0, 'cache/x/y': 9 }, [['cache'], 5, 5]],
  [
    'a cache in a large folder counts once',
    { 'app.db': 5, 'media/film': 900, 'media/cache/CACHEDIR.TAG': 0, 'media/cache/y': 9 },
    [['media'], 5, 905],
  ],
])('%s', (_title, files, expected) => {
  expect(planOf(files)).toEqual(expected)
})

it.each([
  ['a folder that is being rewritten is copied', ['chunks/a'], [['media'], 900, 1800]],
  ['a pause that the spec wants for an unknown program copies everything', 'all' as const, [[], 1800, 1800]],
])('%s', (_title, rewritten, expected) => {
  expect(planOf({ 'chunks/a/1': 900, 'media/film': 900 }, rewritten)).toEqual(expected)
})

it.each([
  ['a new file', { new: 2000, 'a/new': 2000 }, []],
  ['a changed old file', { 'a/old': 2000 }, ['a/']],
  ['a removed old file', { old: undefined }, ['/']],
  ['a changed recent file', { 'a/recent': 2000 }, ['a/recent']],
  ['a removed recent file', { 'a/recent': undefined }, ['a/recent']],
  ['a change by a file server whose clock is behind', { 'a/old': 7 }, ['a/']],
])('after %s, the changed paths are known', (_title, change, expected) => {
  const before = { old: 5, 'a/old': 6, 'a/recent': 1500 }
  const after = Object.entries({ ...before, ...change }).filter(([, time]) => time !== undefined)
  expect(findChangedPaths(surveyOf(before), surveyOf(Object.fromEntries(after)))).toEqual(expected)
})

it('a mapped file may have changed although its time has not, unless it is new', () => {
  const before = { mapped: 5, other: 6 }
  expect(findChangedPaths(surveyOf(before), surveyOf({ ...before, 'a/mapped': 2000 }))).toEqual(['mapped'])
})
