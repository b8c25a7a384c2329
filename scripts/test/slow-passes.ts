// The last pass of each slow test file, for each kind of k3s. A run can't write to the committed file, because
// the release gate needs a clean work tree. So it appends to a local one, and readers merge the two.
import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

export const SLOW_PASSES_FILE = 'test/slow-passes.tsv'
const LOCAL_FILE = 'node_modules/.cache/drover-slow-passes.tsv'
const COLUMNS = ['file', 'k3s', 'at', 'commit', 'seconds'] as const
const HEADER = COLUMNS.join('\t')

/** `k3s` is `real`, `stand-in` or `none`, and `at` is an ISO time. */
export type SlowPass = Readonly<Record<(typeof COLUMNS)[number], string>>

const lineOf = (pass: SlowPass): string => `${COLUMNS.map((column) => pass[column]).join('\t')}\n`

/** Returns all passes, oldest first. */
const readPasses = (root: string): readonly SlowPass[] =>
  [SLOW_PASSES_FILE, LOCAL_FILE]
    .map((name) => join(root, name))
    .flatMap((path) => (existsSync(path) ? readFileSync(path, 'utf8').split('\n') : []))
    .filter((line) => line !== HEADER)
    .map((line) => line.split('\t'))
    .filter((fields) => fields.length === COLUMNS.length)
    .map((fields) => Object.fromEntries(COLUMNS.map((column, at) => [column, fields[at]])) as SlowPass)
    .toSorted((a, b) => a.at.localeCompare(b.at))

export const recordSlowPass = (root: string, pass: SlowPass): void => {
  mkdirSync(dirname(join(root, LOCAL_FILE)), { recursive: true })
  appendFileSync(join(root, LOCAL_FILE), lineOf(pass))
}

/** A slow file with the duration of its last pass, or Infinity if it has none. */
export type TimedFile = { readonly file: string; readonly seconds: number }

/** Sorts the files by their last pass on any k3s. Those without one come first. */
export const sortOldestFirst = (root: string, files: readonly string[]): readonly TimedFile[] => {
  const lastPass = new Map(readPasses(root).map((pass) => [pass.file, pass]))
  const timeOf = (file: string): string => lastPass.get(file)?.at ?? ''
  return files
    .toSorted((a, b) => timeOf(a).localeCompare(timeOf(b)))
    .map((file) => ({ file, seconds: Number(lastPass.get(file)?.seconds ?? Infinity) }))
}

/** Writes the last passes of these files to the committed record. Returns the files that have none. */
export const saveSlowPasses = (root: string, files: readonly string[]): readonly string[] => {
  const passes = readPasses(root).filter(({ file }) => files.includes(file))
  const last = new Map(passes.map((pass) => [`${pass.file} ${pass.k3s}`, lineOf(pass)]))
  writeFileSync(join(root, SLOW_PASSES_FILE), `${HEADER}\n${[...last.values()].toSorted().join('')}`)
  return files.filter((file) => passes.every((pass) => pass.file !== file))
}
