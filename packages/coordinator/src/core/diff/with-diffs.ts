import type { Diff, HostView, Plan, PlannedAction, PlannerInput, View } from '@drover/protocol'
import { applyPredictedEffects } from '../planner/actions/apply-patch.ts'
import type { ApprovedConfig } from '../planner/desired-state/addon-file.ts'
import { diffLines, limitDiffs } from './diff-lines.ts'
import { diffSpec } from './diff-spec.ts'
import { contentOf, type FileContent, type FileSources, hasPath } from './host-files.ts'

/** Each new host has a drop-in of its own. The first ones are enough to show what they look like. */
const MAX_DIFFS_PER_PATH = 20

type FileChange = { readonly path: string; readonly before: FileContent | null; readonly after: FileContent }

/** Collects distinct diffs. `add` returns the index of a change's diff, or null if there is none to show. */
type DiffList = {
  readonly add: (change: FileChange, sources: FileSources) => number | null
  readonly all: readonly Diff[]
}

const diffFile = ({ path, before, after }: FileChange, sources: FileSources): Diff | null => {
  const old = before === null ? [] : before.lines(sources)
  const next = after.lines(sources)
  return old === null || next === null ? null : diffLines(path, old, next)
}

const createDiffList = (): DiffList => {
  const all: Diff[] = []
  const byChange = new Map<string, number | null>()
  const byDiff = new Map<string, number>()
  const indexOf = (diff: Diff): number => {
    const key = JSON.stringify(diff)
    const known = byDiff.get(key)
    if (known !== undefined) return known
    const isTooMany = all.filter(({ name }) => name === diff.name).length >= MAX_DIFFS_PER_PATH
    if (isTooMany && diff.lines.length > 0)
      return indexOf({ name: diff.name, lines: [], omitted: diff.lines.length + diff.omitted })
    byDiff.set(key, all.length)
    return all.push(diff) - 1
  }
  const add: DiffList['add'] = (change, sources) => {
    const key = JSON.stringify([change.path, change.before?.version, change.after.version])
    return byChange.getOrInsertComputed(key, () => {
      const diff = diffFile(change, sources)
      return diff === null ? null : indexOf(diff)
    })
  }
  return { add, all }
}

/** The predicted state before and after a phase. */
type PhaseViews = { readonly before: View; readonly after: View }

type Facts = HostView['own']

/**
 * Finds the spec's files that a host loses by comparing its facts, because a step's params name only the
 * files that the host keeps.
 */
const removedFiles = (before: Facts, after: Facts): PlannedAction['touches'] =>
  Object.keys(before.config?.files ?? {})
    .filter((name) => after.config?.files?.[name] === undefined)
    .map((name) => ({ what: 'file', name, how: 'removed' }))

const touchesOf = (
  { action: { host, kind }, touches }: PlannedAction,
  views: PhaseViews,
  diffOf: (change: FileChange) => number | null,
): PlannedAction['touches'] => {
  const before = views.before.hosts[host]?.own
  const after = views.after.hosts[host]?.own
  if (before === undefined || after === undefined) return touches
  const removed = kind === 'k3s.config' || kind === 'k3s.uninstall' ? removedFiles(before, after) : []
  return [...touches, ...removed].map((touch) => {
    if (touch.how === 'removed') return touch
    const { name: path } = touch
    const next = contentOf(after, path)
    const diff = next === null ? null : diffOf({ path, before: contentOf(before, path), after: next })
    return {
      ...touch,
      how: hasPath(before, path) ? 'changed' : touch.how,
      ...(diff === null ? {} : { diff }),
    }
  })
}

/**
 * Adds to a plan what it changes in the approved spec (undefined for a new cluster) and in each host's files.
 * The diffs are stored with the plan, because the state that they compare with is gone once it has run.
 */
export const withDiffs = (plan: Plan, input: PlannerInput, approved: ApprovedConfig | undefined): Plan => {
  const configs =
    approved === undefined ? [input] : [input, { ...input, spec: approved.spec, resolved: approved.resolved }]
  const files = createDiffList()
  let { view } = input
  const phases = plan.phases.map((phase) => {
    const actions = phase.lines.map(({ action }) => action)
    const views = { before: view, after: applyPredictedEffects(view, actions, input.now) }
    view = views.after
    const lines = phase.lines.map((line) => ({
      ...line,
      touches: touchesOf(line, views, (change) =>
        files.add(change, { host: line.action.host, input, configs }),
      ),
    }))
    return { ...phase, lines }
  })
  const spec = approved === undefined ? null : diffSpec(approved, plan)
  return { ...plan, phases, diffs: { spec, files: limitDiffs(files.all) } }
}
