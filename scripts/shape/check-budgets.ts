import type { SourceFileMetrics } from './measure-file.ts'
import { findLayerViolations, LAYERS } from './layers.ts'

/** One measurement compared with its budget. `where` lists the offending locations as `file:line`. */
export interface BudgetResult {
  readonly measure: string
  readonly found: number
  readonly budget: number
  readonly ok: boolean
  readonly where: readonly string[]
}

/** The measured files, by role. The order of folders applies only to product sources. */
export interface FilesByRole {
  readonly sources: readonly SourceFileMetrics[]
  readonly support: readonly SourceFileMetrics[]
  readonly tests: readonly SourceFileMetrics[]
  /** Lines of each scenario text, by path. */
  readonly scenarios: ReadonlyMap<string, number>
}

/** Checks the budgets for sizes, imports and banned constructs. */
export const checkShapeBudgets = (shapes: FilesByRole): readonly BudgetResult[] => {
  const code = [...shapes.sources, ...shapes.support]
  const all = [...code, ...shapes.tests]
  return [...checkSizes(shapes, code), ...checkContents(shapes, all)]
}

const checkSizes = (shapes: FilesByRole, code: readonly SourceFileMetrics[]): readonly BudgetResult[] => {
  return [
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
    cap(
      'function lines, cap',
      80,
      code.flatMap((file) =>
        file.functions.map((each) => ({ at: `${file.path}:${String(each.line)}`, size: each.lines })),
      ),
    ),
    cap(
      'scenario lines, cap',
      200,
      [...shapes.scenarios].map(([at, size]) => ({ at, size })),
    ),
  ]
}

const checkContents = (shapes: FilesByRole, all: readonly SourceFileMetrics[]): readonly BudgetResult[] => {
  const violations = Object.entries(LAYERS).flatMap(([root, layers]) =>
    findLayerViolations(root, layers, shapes.sources),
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
      measure: 'imports of a later folder',
      found: violations.length,
      budget: 0,
      ok: violations.length === 0,
      where: violations,
    },
  ]
}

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
