import type { SourceFileMetrics } from './measure-file.ts'
import { findMutualImports } from './mutual-folders.ts'

/** One measurement compared with its budget. `where` lists the offending locations as `file:line`. */
export interface BudgetResult {
  readonly measure: string
  readonly found: number
  readonly budget: number
  readonly ok: boolean
  readonly where: readonly string[]
}

/** The measured files, by role. Size budgets apply only to product sources, and hard caps apply to all files. */
export interface FilesByRole {
  readonly sources: readonly SourceFileMetrics[]
  readonly support: readonly SourceFileMetrics[]
  readonly tests: readonly SourceFileMetrics[]
  /** Lines of each scenario text, by path. */
  readonly scenarios: ReadonlyMap<string, number>
}

/** Returns the nearest-rank quantile of the values, or 0 if there are none. */
export const quantile = (values: readonly number[], share: number): number => {
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[Math.max(0, Math.ceil(sorted.length * share) - 1)] ?? 0
}

/** Checks the budgets for sizes, imports and banned constructs. */
export const checkShapeBudgets = (shapes: FilesByRole): readonly BudgetResult[] => {
  const code = [...shapes.sources, ...shapes.support]
  const all = [...code, ...shapes.tests]
  return [...checkSizes(shapes, code), ...checkContents(shapes, all)]
}

const checkSizes = (shapes: FilesByRole, code: readonly SourceFileMetrics[]): readonly BudgetResult[] => {
  const lines = shapes.sources.map((file) => file.lines)
  const functions = shapes.sources.flatMap((file) => file.functions.map((each) => each.lines))
  const scenarios = [...shapes.scenarios.values()]
  return [
    atMost('source file lines, median', quantile(lines, 0.5), 80),
    atMost('source file lines, p90', quantile(lines, 0.9), 180),
    cap(
      'file lines, cap',
      450,
      code.map((file) => ({ at: file.path, size: file.lines })),
    ),
    cap(
      'test file lines, cap',
      450,
      shapes.tests.map((file) => ({ at: file.path, size: file.lines })),
    ),
    atMost('function lines, p90', quantile(functions, 0.9), 30),
    cap(
      'function lines, cap',
      80,
      code.flatMap((file) =>
        file.functions.map((each) => ({ at: `${file.path}:${String(each.line)}`, size: each.lines })),
      ),
    ),
    atMost(
      'local imports per file, p90',
      quantile(
        shapes.sources.map((file) => file.localImports.length),
        0.9,
      ),
      8,
    ),
    atMost('scenario lines, median', quantile(scenarios, 0.5), 80),
    cap(
      'scenario lines, cap',
      200,
      [...shapes.scenarios].map(([at, size]) => ({ at, size })),
    ),
  ]
}

/** The subfolders of each of these must import each other in one direction only. */
const LAYERED_ROOTS = [
  'packages/protocol/src',
  'packages/agent/src',
  'packages/coordinator/src',
  'packages/coordinator/src/core/planner',
  'packages/cli/src',
]

const checkContents = (shapes: FilesByRole, all: readonly SourceFileMetrics[]): readonly BudgetResult[] => {
  const mutual = LAYERED_ROOTS.flatMap((root) =>
    findMutualImports(root, shapes.sources).map((pair) => `${root}: ${pair}`),
  )
  const banned = all.flatMap((file) =>
    file.banned
      .filter((each) => !(each.what === 'default export' && file.path === 'vitest.config.ts'))
      .map((each) => `${file.path}:${String(each.line)} ${each.what}`),
  )
  return [
    cap(
      'fields of an options object',
      8,
      all.flatMap((file) =>
        file.options.map((each) => ({
          at: `${file.path}:${String(each.line)} ${each.name}`,
          size: each.fields,
        })),
      ),
    ),
    {
      measure: 'any, non-null !, enum, export *, default export',
      found: banned.length,
      budget: 0,
      ok: banned.length === 0,
      where: banned,
    },
    {
      measure: 'folders that import each other',
      found: mutual.length,
      budget: 0,
      ok: mutual.length === 0,
      where: mutual,
    },
  ]
}

const atMost = (measure: string, found: number, budget: number): BudgetResult => ({
  measure,
  found,
  budget,
  ok: found <= budget,
  where: [],
})

const cap = (
  measure: string,
  budget: number,
  sizes: readonly { readonly at: string; readonly size: number }[],
): BudgetResult => ({
  measure,
  found: Math.max(0, ...sizes.map((each) => each.size)),
  budget,
  ok: sizes.every((each) => each.size <= budget),
  where: sizes.filter((each) => each.size > budget).map((each) => `${each.at} (${String(each.size)})`),
})
