import type { ToAgentBody } from '@drover/protocol'
import {
  type ApplicationProblem,
  isExcludedBy,
  MAX_APPLICATION_PROBLEMS,
  MAX_PROBLEM_BYTES,
} from '@drover/protocol/health'

export type ReportScope = ToAgentBody<'applications.watch'>

export type ApplicationReport = {
  readonly problems: readonly ApplicationProblem[]
  /** False if it leaves out a problem that the spec doesn't exclude. */
  readonly isComplete: boolean
}

/** At most three bytes encode a UTF-16 code unit. */
const bytesOf = (problem: ApplicationProblem): number =>
  JSON.stringify(problem).replaceAll(/[^ -~]/g, '...').length

/**
 * Cuts the problems to what fits into a fact. Excluded ones go last, because they only form the baseline of a
 * change that ends their exclusion. The oldest go first, because they have their alerts.
 */
export const fitReport = (
  all: readonly ApplicationProblem[],
  scope: ReportScope,
  clean: (problem: ApplicationProblem) => ApplicationProblem,
): ApplicationReport => {
  const { watched = [], excluded = [] } = Object.groupBy(
    all.toSorted((a, b) => Number(b.isLasting) - Number(a.isLasting) || a.since - b.since),
    (problem) => (isExcludedBy(scope.exclude, problem) ? 'excluded' : 'watched'),
  )
  let bytes = 0
  const problems = [...watched, ...excluded]
    .slice(0, MAX_APPLICATION_PROBLEMS)
    .map(clean)
    .filter((problem) => (bytes += bytesOf(problem)) <= MAX_PROBLEM_BYTES)
  return { problems, isComplete: problems.length >= watched.length }
}
