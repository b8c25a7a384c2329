import { execFileSync } from 'node:child_process'
import { globSync, readFileSync } from 'node:fs'
import { join, matchesGlob, relative } from 'node:path'
import { expect, it } from 'vitest'

const root = join(import.meta.dirname, '../..')
const read = (path: string): string => readFileSync(join(root, path), 'utf8')

/** Everything that is named like a test, also with an extension that no project includes. */
const testFiles = globSync('**/*.{test,spec}.*', { cwd: root, exclude: ['**/node_modules', '**/dist'] })

const SCRIPTS = ['scripts/test.ts', 'scripts/test-integration.ts', 'scripts/test-slow.ts'] as const

const scriptForSuffix = (file: string): (typeof SCRIPTS)[number] => {
  if (file.endsWith('.slow.test.ts')) return 'scripts/test-slow.ts'
  return file.endsWith('.integration.test.ts') ? 'scripts/test-integration.ts' : 'scripts/test.ts'
}

const scriptsThatRun = (project: string): readonly string[] =>
  SCRIPTS.filter((script) =>
    read(script)
      .matchAll(/'--project=([^']+)'/g)
      .some(([, pattern = '']) => matchesGlob(project, pattern)),
  )

it('each test file is run once, by the command that its suffix names', () => {
  const listed = JSON.parse(
    execFileSync('vitest', ['list', '--filesOnly', '--json'], { cwd: root, encoding: 'utf8' }),
  ) as readonly { file: string; projectName: string }[]
  const runs = Object.entries(Object.groupBy(listed, ({ projectName }) => projectName)).flatMap(
    ([project, files = []]) =>
      scriptsThatRun(project).flatMap((script) =>
        files.map(({ file }) => `${relative(root, file)}: ${script}`),
      ),
  )
  expect(runs.toSorted()).toEqual(testFiles.map((file) => `${file}: ${scriptForSuffix(file)}`).toSorted())
})

// `npm test` doesn't install these, so such a file would be skipped in a fresh clone.
it('no file of npm test needs the lab, a browser, PostgreSQL or an S3 server', () => {
  const needsMore = /^import .* from '.*\/(?:skip-or-fail|page\/browser|repeat-on-postgres|use-s3)\.ts'$/m
  const unit = testFiles.filter((file) => scriptForSuffix(file) === 'scripts/test.ts')
  expect(unit.filter((file) => needsMore.test(read(file)))).toEqual([])
})
