// Finds the steps that can change Kubernetes objects by following their imports, which errs towards too many.
import { globSync, readFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { STEPS } from '@drover/protocol'
import { expect, it } from 'vitest'
import { findSlowTestFiles, RELEASE_GATE } from '../../../scripts/test/slow-parts.ts'

const ROOT = join(import.meta.dirname, '../../..')
const AGENT = join(ROOT, 'packages/agent/src')
const CONTRACTS = findSlowTestFiles(['test/contracts/kubernetes/*'])

/** Steps that import code that can change objects, but have no contract test, and why. */
const EXCEPTIONS: Readonly<Record<string, string>> = {
  'binary.install': 'it only runs `kubectl version --client`',
}

const read = (path: string): string => readFileSync(path, 'utf8')

/** Returns the relative imports in a text, static or dynamic, except those of types. */
const importsIn = (text: string, folder: string): string[] =>
  [...text.replaceAll(/^import type [^']*'.*/gm, '').matchAll(/(?:from |import\()'(\.[^']+\.ts)'/g)].map(
    ([, path = '']) => join(folder, path),
  )

const withImports = (files: readonly string[]): string[] => {
  const found = new Set(files)
  for (const file of found) for (const other of importsIn(read(file), dirname(file))) found.add(other)
  return [...found]
}

const canChangeObjects = (file: string): boolean => /\bkube\s*\.(?:change|kubectl)\b/.test(read(file))

/** Each step's source files, from its entry in the list of step modules. */
const STEP_SOURCES = read(join(AGENT, 'steps/index.ts'))
  .split(/^ {2}(?=')/m)
  .slice(1)
  .map((entry) => ({
    kind: entry.split("'")[1] ?? '',
    files: withImports(importsIn(entry, join(AGENT, 'steps'))),
  }))

it('every step that can change Kubernetes objects has a contract test on a real API server', () => {
  expect(STEP_SOURCES.map(({ kind }) => kind).toSorted()).toEqual(Object.keys(STEPS).toSorted())
  const tests = CONTRACTS.map((file) => read(join(ROOT, file))).join()
  const untested = STEP_SOURCES.filter(
    ({ kind, files }) => files.some(canChangeObjects) && !tests.includes(`'${kind}'`),
  )
  expect(untested.map(({ kind }) => kind).toSorted()).toEqual(Object.keys(EXCEPTIONS).toSorted())
})

it('outside the steps, only code that such a test imports can change Kubernetes objects', () => {
  const tested = withImports(
    CONTRACTS.flatMap((file) => importsIn(read(join(ROOT, file)), dirname(join(ROOT, file)))).filter((file) =>
      file.startsWith(AGENT),
    ),
  )
  const known = new Set([...tested, ...STEP_SOURCES.flatMap(({ files }) => files)])
  const others = globSync(`${AGENT}/**/*.ts`).filter((file) => !file.endsWith('.test.ts') && !known.has(file))
  expect(others.filter(canChangeObjects).map((file) => relative(AGENT, file))).toEqual([])
})

it('the release gate runs every contract test on a real API server', () => {
  const gate = RELEASE_GATE.flatMap(({ files }) => files)
  expect(CONTRACTS.filter((file) => !gate.includes(file))).toEqual([])
})
