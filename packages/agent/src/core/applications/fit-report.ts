import type { ToAgentBody } from '@drover/protocol'
import {
  type ApplicationProblem,
  isExcludedBy,
  MAX_APPLICATION_PROBLEMS,
  MAX_PROBLEM_BYTES,
} from '@drover/protocol/health'

/** Null until the session's coordinator has asked for applications. One of 0.37.0 never does. */
export type ReportScope = ToAgentBody<'applications.watch'> | null

export type ApplicationReport = {
  readonly problems: readonly ApplicationProblem[]
  /** False if it leaves out a problem that the spec doesn't exclude. */
  readonly isComplete: boolean
}

const OLD_KINDS = ['Deployment', 'StatefulSet', 'DaemonSet', 'Volume', 'Ingress']

/** A coordinator of 0.37.0 refuses all facts if a problem has an owner, or a newer kind or reason. */
const toOldForm = ({ owner: _owner, ...problem }: ApplicationProblem): ApplicationProblem | undefined => {
  if (!OLD_KINDS.includes(problem.kind) || problem.reason === 'ContainerKilled') return undefined
  return problem.reason === 'HostPortTaken' ? { ...problem, reason: 'Unschedulable' } : problem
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
  const readable = scope === null ? all.flatMap((problem) => toOldForm(problem) ?? []) : all
  const { watched = [], excluded = [] } = Object.groupBy(
    readable.toSorted((a, b) => Number(b.isLasting) - Number(a.isLasting) || a.since - b.since),
    (problem) => (isExcludedBy(scope?.exclude ?? [], problem) ? 'excluded' : 'watched'),
  )
  let bytes = 0
  const problems = [...watched, ...excluded]
    .slice(0, MAX_APPLICATION_PROBLEMS)
    .map(clean)
    .filter((problem) => (bytes += bytesOf(problem)) <= MAX_PROBLEM_BYTES)
  return { problems, isComplete: readable.length === all.length && problems.length >= watched.length }
}
