import { globSync } from 'node:fs'
import { afterAll, beforeAll, describe } from 'vitest'
import { hasPostgres, type TestPostgres } from './server.ts'
import { switchTestsToPostgres } from './test-databases.ts'

const SOURCES = new URL('../../../packages/coordinator/src/', import.meta.url)

export const NEEDS_POSTGRES = hasPostgres ? '' : " (skipped: Debian's postgresql isn't installed)"

/** Runs the calling file's tests on one new server. Call it inside a `describe`. */
export const usePostgres = (): { server: TestPostgres } => {
  const fixture = {} as { server: TestPostgres }
  beforeAll(async () => void (fixture.server = await switchTestsToPostgres()))
  afterAll(() => fixture.server.stop())
  return fixture
}

/** Declares the tests of the coordinator's test files again. Each pattern is a glob without `.test.ts`. */
export const repeatTestFiles = (patterns: readonly string[]): void => {
  for (const pattern of patterns) {
    const files = globSync(`${pattern}.test.ts`, { cwd: SOURCES }).filter((file) => !file.includes('.slow.'))
    if (files.length === 0) throw new Error(`no test file matches ${pattern}`)
    // The query makes Node evaluate a file that this process has already run on SQLite.
    for (const file of files.toSorted())
      describe(`${file}:`, async () => void (await import(new URL(`${file}?postgres`, SOURCES).href)))
  }
}
