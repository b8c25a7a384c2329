import { type Diff, formatMessage, type PlanResponse } from '@drover/protocol'
import { formatList, pluralize } from '@drover/protocol/summary'

/** Returns true if the plan has an error that approval can't override. */
export const hasFatalFinding = ({ findings }: PlanResponse): boolean =>
  findings.some(({ level }) => level === 'fatal')

/**
 * Explains why a plan has no steps: there is nothing to do, errors prevented planning, or its only effect is
 * to supersede a plan approved earlier.
 */
export const noStepsReason = (plan: PlanResponse): string => {
  if (hasFatalFinding(plan)) return 'There are no steps: see the errors.'
  return plan.quiet
    ? 'Nothing to do: the cluster matches its spec.'
    : 'No steps: the hosts already match this spec. Approving it replaces what was approved before, so a run or deletion that is still in progress ends.'
}

/**
 * Lists all that a plan changes or loses, the worst first. A plan with errors is cut short, so it gets no
 * list.
 */
export const effectLines = (plan: PlanResponse): readonly string[] => {
  if (plan.does === undefined || plan.quiet || hasFatalFinding(plan)) return []
  const phrases = plan.does.map(formatMessage)
  // A new cluster has nothing to lose, so one sentence is enough.
  return phrases.length === 1 || plan.effects?.some(({ kind }) => kind === 'create-cluster') === true
    ? [`This plan ${formatList(phrases)}.`]
    : ['This plan', ...phrases.map((phrase) => `  - ${phrase}`)]
}

/** Describes what Drover does when a step fails. Approving the plan approves this too. */
export const failurePolicyLines = (plan: PlanResponse): readonly string[] => {
  if (hasFatalFinding(plan)) return []
  return [
    `A failed step is undone and retried up to ${pluralize(plan.retries, 'time')}, then needs attention.`,
    ...(plan.removesLearner
      ? ["A server lost before it's a voter is removed from etcd, so the next can join."]
      : []),
  ]
}

/** Renders at most `limit` lines of a diff, and says how many more there are. */
export const diffLines = ({ lines, omitted }: Diff, limit = Infinity): readonly string[] => {
  const more = omitted + Math.max(0, lines.length - limit)
  return [
    ...lines.slice(0, limit).map((line) => `${line.slice(0, 1)} ${line.slice(1)}`.trimEnd()),
    ...(more === 0 ? [] : [`  … ${pluralize(more, 'line')} not shown`]),
  ]
}

/**
 * Renders what a plan changes in the approved spec and its manifests, with at most `limit` lines for each.
 * Empty for a new cluster, and for a plan that has nothing to approve or was stored without diffs.
 */
export const specDiffLines = ({ diffs, quiet }: PlanResponse, limit = Infinity): readonly string[] => {
  if (diffs === undefined || diffs.spec === null) return []
  if (diffs.spec.length === 0) return quiet ? [] : ['The spec is unchanged.']
  return diffs.spec.flatMap((diff) => [`Changes to the ${diff.name}`, ...diffLines(diff, limit)])
}

/** A k3s binary on this machine that the command was given. */
export type GivenBinary = { readonly path: string; readonly version: string; readonly sha256: string }

/** Says which of the user's own k3s binaries a plan installs, and warns if it installs others instead. */
export const binarySourceLines = (
  { phases }: PlanResponse,
  given: readonly GivenBinary[] = [],
): readonly string[] => {
  const installs = phases.flatMap(({ lines }) => lines).filter(({ kind }) => kind === 'binary.install')
  const lines = installs.flatMap(({ does: { args } }) => {
    const { version = '', origin } = args
    // A plan takes a version's newest binary from the cache, and this command has just imported the given
    // files.
    if (origin === 'cache')
      return given
        .filter((file) => file.version === version)
        .map((file) => `k3s ${file.version} comes from your file ${file.path}, with SHA-256 ${file.sha256}`)
    return origin === 'release' && given.length > 0
      ? [
          `Your file isn't used: the spec has the hosts download k3s ${String(version)}. To use it, set k3s.version to the file's version and k3s.origin to cache.`,
        ]
      : []
  })
  return [...new Set(lines)]
}
