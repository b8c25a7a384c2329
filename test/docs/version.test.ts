import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { globRepoFiles, readPages, REPO_ROOT } from './pages.ts'

const versionOf = (path: string): string =>
  (JSON.parse(readFileSync(REPO_ROOT + path, 'utf8')) as { version: string }).version

it("only the root package.json has Drover's version", () => {
  const others = globRepoFiles('{packages/*,scripts,test}/package.json')
  expect(new Set(others.map(versionOf))).toEqual(new Set(['0.0.0']))
})

it('no doc page puts a version in a release file name, which the next release would outdate', () => {
  const named = readPages().filter(({ path }) =>
    /drover-(?:agent-)?\d+\.\d+\.\d+/.test(readFileSync(REPO_ROOT + path, 'utf8')),
  )
  expect(named.map(({ path }) => path)).toEqual([])
})
