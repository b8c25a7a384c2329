import type { Run } from '@drover/protocol'
import { awaitRunCommand, type Prerequisite } from '@drover/protocol/summary'
import { appliesSpec, goesBeforeRecovery, type RunKind } from '../run/purpose.ts'
import { canRetryRun, hasRunStopped } from '../run/run.ts'
import { type Activity, isPoweredDown, mayGoAheadDuring, type Work } from '../run/activity.ts'

/** What decides whether a cluster accepts a command now. The costly parts are computed only when needed. */
export type ClusterWork = {
  readonly cluster: string
  readonly run: (Pick<Run, 'id' | 'state'> & { readonly kind: RunKind }) | undefined
  readonly activity: Activity
  /** Whether hosts still lack a part of the spec, which keeps a rotation from starting. */
  readonly hasPendingChange: () => boolean
  readonly isDefragHeld: () => boolean
}

type Rule = (work: ClusterWork) => readonly string[]

/** Waits for the run that holds this work back. Hosts that are off aren't a matter of waiting. */
const after =
  (kind: Work): Rule =>
  ({ run, activity }) =>
    run === undefined || mayGoAheadDuring(kind, activity) || isPoweredDown(activity)
      ? []
      : [awaitRunCommand(run.id)]

const afterWorkingRun = after('operation')

/** A run that only waits may be waiting for the very hosts that are lost, and would never end. */
const insteadOfWorkingRun: Rule = (work) => {
  const { run, activity } = work
  if (run === undefined || mayGoAheadDuring('operation', activity)) return []
  const isStuck = run.state.kind === 'waiting' || activity === 'waiting' || activity === 'stalled'
  return [isStuck ? `drover cancel ${run.id}` : awaitRunCommand(run.id)]
}

const afterSpec: Rule = (work) => {
  if (!work.hasPendingChange()) return afterWorkingRun(work)
  const { run, cluster } = work
  const apply = `drover apply ${cluster} --wait`
  if (run === undefined || run.state.kind === 'done' || hasRunStopped(run)) return [apply]
  return [awaitRunCommand(run.id), ...(appliesSpec(run.kind) ? [] : [apply])]
}

/** Maintenance replaces a stopped run, except a restore or a deletion that nobody has cancelled. */
const afterRestore: Rule = (work) => {
  const { run } = work
  if (run === undefined || !canRetryRun(run) || run.state.kind === 'cancelled') return afterWorkingRun(work)
  return run.kind === 'restore' || run.kind === 'delete-cluster' ? [`drover retry ${run.id} --wait`] : []
}

/**
 * The commands that a cluster's runs can hold back, by their words after `drover`. All others are always
 * accepted.
 */
const RULES: Readonly<Record<string, Rule>> = {
  'replace host': (work) => (goesBeforeRecovery(work.run?.kind) ? insteadOfWorkingRun(work) : []),
  restore: insteadOfWorkingRun,
  rotate: afterSpec,
  reboot: afterRestore,
  uncordon: afterRestore,
  'upgrade os': afterRestore,
  'volume backup': after('volume-backup'),
  'volume restore': afterWorkingRun,
  'backup verify': after('drill'),
  'etcd defrag': (work) => (work.isDefragHeld() ? after('defragmentation')(work) : []),
}

/** Returns what must be done before the command in a piece of advice is accepted, or null if nothing. */
export const findPrerequisite = (advice: string, work: ClusterWork): Prerequisite | null => {
  for (const [words, rule] of Object.entries(RULES)) {
    const prerequisiteOf = ['drover', words, ''].join(' ')
    const commands = advice.includes(prerequisiteOf) ? rule(work) : []
    if (commands.length > 0) return { prerequisite: commands.join(' && '), prerequisiteOf }
  }
  return null
}
