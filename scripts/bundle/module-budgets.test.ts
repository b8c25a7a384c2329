import { spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import type { Profiler } from 'node:inspector'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { build } from 'esbuild'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { entryPointOf, PLUGINS } from './bundle.ts'

const folder = mkdtempSync(join(tmpdir(), 'drover-modules-'))
afterAll(() => rmSync(folder, { recursive: true }))

beforeAll(async () => {
  for (const program of ['cli', 'children'] as const)
    await build({
      entryPoints: [entryPointOf(program)],
      outfile: join(folder, `${program}.cjs`),
      bundle: true,
      platform: 'node',
      plugins: PLUGINS[program],
      logLevel: 'error',
    })
})

/** Without minification, esbuild names the function that evaluates a module by that module's path. */
const modulesLoadedBy = (program: string, args: readonly string[]): readonly string[] =>
  functionsCalledBy(program, args).filter((name) => /\/.*\.[cm]?[jt]s$/.test(name))

const functionsCalledBy = (program: string, args: readonly string[]): readonly string[] => {
  const coverage = mkdtempSync(join(folder, 'coverage-'))
  spawnSync(process.execPath, [join(folder, `${program}.cjs`), ...args], {
    env: { HOME: folder, NODE_V8_COVERAGE: coverage },
  })
  const report = readFileSync(join(coverage, readdirSync(coverage)[0]), 'utf8')
  return (JSON.parse(report) as Profiler.TakePreciseCoverageReturnType).result
    .flatMap(({ functions }) => functions)
    .filter(({ ranges }) => ranges[0].count > 0)
    .map(({ functionName }) => functionName)
}

test.each([
  ['cli', '--help', 160],
  ['cli', 'status', 210],
  ['children', 'run-step', 330],
  ['children', 'due', 170],
])('%s %s loads at most %i modules, and no Unicode tables', (program, command, budget) => {
  const modules = modulesLoadedBy(program, [command])
  expect(modules.filter((name) => /string-width\/|locales\/de/.test(name))).toEqual([])
  expect(modules.length).toBeGreaterThan(budget / 2)
  expect(modules.length).toBeLessThanOrEqual(budget)
})

test("a step's process starts without hashing the examples' firewall rules", () => {
  const functions = functionsCalledBy('children', ['run-step'])
  expect(functions).toContain('runStepCommand')
  expect(functions).not.toContain('rulesDigest')
})
