import { existsSync, readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { codeBlocksOf, inlineCodeOf, globRepoFiles, readPages, REPO_ROOT } from './pages.ts'

const REPO_PATH_PATTERN = /^(?:\.ci|bench|deploy|docs|openapi|packages|scripts|test|toolchain)\//
const SOURCE = /^[a-z][a-z0-9.-]*\.(?:ts|mjs)$/
/** File names that the docs use as placeholders. */
const PLACEHOLDER_NAMES = new Set(['x.test.ts'])

/** The part of a path before the first placeholder, `*` or brace. */
const literalPrefixOf = (path: string): string => {
  const at = path.search(/[<*{…]/)
  return at < 0 ? path : path.slice(0, path.lastIndexOf('/', at))
}

const sources = globRepoFiles('{packages,test,scripts,bench}/**/*.{ts,mjs}')
const baseNames = new Set(
  [...sources, 'vitest.config.ts'].map((path) => path.slice(path.lastIndexOf('/') + 1)),
)
const VARIABLE = /(?:DROVER|K3S)_[A-Z0-9_]+/g
const variablesInCode = new Set(
  sources
    .filter((path) => !path.startsWith('test/docs/'))
    .flatMap((path) => readFileSync(REPO_ROOT + path, 'utf8').match(VARIABLE) ?? []),
)
const { scripts } = JSON.parse(readFileSync(`${REPO_ROOT}package.json`, 'utf8')) as {
  scripts: Record<string, string>
}

describe.each(readPages().map((page) => [page.path, page] as const))(
  'names mentioned in %s',
  (_path, page) => {
    const codes = inlineCodeOf(page)

    it('the doc page mentions only repository paths that exist', () => {
      const paths = codes.filter((code) => REPO_PATH_PATTERN.test(code) && !code.includes(' '))
      expect(paths.filter((path) => !existsSync(REPO_ROOT + literalPrefixOf(path)))).toEqual([])
    })

    it('the doc page mentions only source files that exist', () => {
      const names = codes.filter(
        (code) => SOURCE.test(code) && !PLACEHOLDER_NAMES.has(code) && !code.startsWith('coordinator.'),
      )
      expect(names.filter((name) => !baseNames.has(name))).toEqual([])
    })

    it('the doc page mentions only npm scripts that exist', () => {
      const typed = [...codes, ...codeBlocksOf(page).flatMap((block) => block.body)].flatMap((text) => [
        ...text.matchAll(/npm run ([a-z:]+)/g),
      ])
      expect(typed.map(([, name = '']) => name).filter((name) => !Object.hasOwn(scripts, name))).toEqual([])
    })

    it('the doc page mentions only environment variables that the code reads', () => {
      const texts = [...codes, ...codeBlocksOf(page).flatMap((block) => block.body)]
      const names = new Set(texts.flatMap((text) => text.match(/\b(?:DROVER|K3S)_[A-Z0-9_]+\b/g) ?? []))
      expect(names.difference(variablesInCode)).toEqual(new Set())
    })
  },
)
