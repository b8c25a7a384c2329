import type { Diff, PlanResponse } from '@drover/protocol'
import { pluralize } from '@drover/protocol/summary'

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
 * Empty for a plan that has nothing to approve, or that was stored without diffs.
 */
export const specDiffLines = ({ diffs, quiet }: PlanResponse, limit = Infinity): readonly string[] => {
  if (diffs === undefined) return []
  if (diffs.spec === null) return ['This is a new cluster.']
  if (diffs.spec.length === 0) return quiet ? [] : ['The spec is unchanged.']
  return diffs.spec.flatMap((diff) => [`Changes to the ${diff.name}`, ...diffLines(diff, limit)])
}
