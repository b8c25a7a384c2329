// Checks the code size and structure budgets that the linter doesn't cover. Prints a table, and exits with 1
// if a budget is exceeded.
import { globSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { checkShapeBudgets } from './shape/check-budgets.ts'
import { measureFile } from './shape/measure-file.ts'

const root = fileURLToPath(new URL('..', import.meta.url))
const text = (path: string): string => readFileSync(root + path, 'utf8')
const find = (pattern: string): string[] =>
  globSync(pattern, { cwd: root, exclude: ['**/node_modules', '**/dist', 'test/fixtures'] })
    .filter((path) => !path.endsWith('.d.ts'))
    .sort()

const typescript = find('{packages,test,scripts,bench,deploy}/**/*.{ts,tsx}')
  .concat('vitest.config.ts')
  .map((path) => measureFile(path, text(path)))
const tests = typescript.filter((file) => file.path.endsWith('.test.ts'))
const sources = typescript.filter(
  (file) => /^packages\/[^/]+\/src\//.test(file.path) && !tests.includes(file),
)
const support = typescript.filter((file) => !tests.includes(file) && !sources.includes(file))
const scenarios = new Map(
  find('test/scenarios/**/*.txt').map((path) => [path, text(path).trimEnd().split('\n').length]),
)

const verdicts = checkShapeBudgets({ sources, support, tests, scenarios })
for (const { measure, found, budget, ok, where } of verdicts) {
  console.log(
    `${ok ? '  ok' : 'OVER'}  ${measure.padEnd(50)} ${String(found).padStart(5)}  (budget ${String(budget)})`,
  )
  if (!ok) for (const location of where.slice(0, 25)) console.log(`        ${location}`)
}
console.log(
  `  ${String(sources.length)} source files, ${String(support.length)} of test kit and scripts, ${String(tests.length)} of tests`,
)
if (verdicts.some((verdict) => !verdict.ok)) process.exitCode = 1
