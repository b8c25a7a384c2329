import { globSync } from 'node:fs'
import { afterAll, beforeAll, describe, vi } from 'vitest'
import { hasPostgres, type TestPostgres } from './server.ts'
import { startTestServer } from './test-databases.ts'

const SOURCES = new URL('../../../packages/coordinator/src/', import.meta.url)

export const NEEDS_POSTGRES = hasPostgres ? '' : " (skipped: Debian's postgresql isn't installed)"

/** Runs the calling file's tests on one new server. Call it inside a `describe`. */
export const usePostgres = (): { server: TestPostgres } => {
  const fixture = {} as { server: TestPostgres }
  beforeAll(async () => {
    fixture.server = await startTestServer()
    vi.stubEnv('DROVER_TEST_DATABASE', 'postgres')
  })
  afterAll(async () => {
    vi.unstubAllEnvs()
    await fixture.server.stop()
  })
  return fixture
}

/** Declares the tests of the coordinator's test files again. Each pattern is a glob without the suffix. */
export const repeatTestFiles = (patterns: readonly string[]): void => {
  for (const pattern of patterns) {
    const files = globSync(`${pattern}{,.integration}.test.ts`, { cwd: SOURCES }).filter(
      (file) => !file.includes('.slow.'),
    )
    if (files.length === 0) throw new Error(`no test file matches ${pattern}`)
    for (const file of files.toSorted())
      describe(`${file}:`, async () => {
        // Tests of SQLite's own features are skipped as they are declared, which is after the import if they
        // are inside a `describe`.
        vi.stubEnv('DROVER_TEST_DATABASE', 'postgres')
        // The query makes Node evaluate a file that this process has already run on SQLite.
        await import(new URL(`${file}?postgres`, SOURCES).href)
      })
  }
}
