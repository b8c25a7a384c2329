import type { Run } from '@drover/protocol'
import { awaitRunCommand, type Prerequisite } from '@drover/protocol/summary'
import { appliesSpec, type RunKind } from '../run/purpose.ts'
import { canRetryRun, isRunActive } from '../run/run.ts'

/** What decides whether a cluster accepts a command now. The costly parts are computed only when needed. */
export type ClusterWork = {
  readonly cluster: string
  readonly run: (Pick<Run, 'id' | 'state'> & { readonly kind: RunKind }) | undefined
  readonly isWaitingForWindow: boolean
  readonly isStalled: () => boolean
  /** Whether hosts still lack a part of the spec, which keeps a rotation from starting. */
  readonly hasPendingChange: () => boolean
  readonly isDefragHeld: () => boolean
}

type Rule = (work: ClusterWork) => readonly string[]

const afterActiveRun: Rule = ({ run }) =>
  run !== undefined && isRunActive(run) ? [awaitRunCommand(run.id)] : []

const afterWorkingRun: Rule = (work) => (work.isWaitingForWindow ? [] : afterActiveRun(work))

/** A run that only waits may be waiting for the very hosts that are lost, and would never end. */
const insteadOfWorkingRun: Rule = (work) => {
  const { run } = work
  if (run === undefined || !isRunActive(run) || work.isWaitingForWindow) return []
  const isStuck = run.state.kind === 'waiting' || work.isStalled()
  return [isStuck ? `drover cancel ${run.id}` : awaitRunCommand(run.id)]
}

const afterSpec: Rule = (work) => {
  if (!work.hasPendingChange()) return afterWorkingRun(work)
  const { run, cluster } = work
  const isBeingApplied = run !== undefined && isRunActive(run) && appliesSpec(run.kind)
  return [...afterActiveRun(work), ...(isBeingApplied ? [] : [`drover apply ${cluster} --wait`])]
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
  'replace host': insteadOfWorkingRun,
  restore: insteadOfWorkingRun,
  rotate: afterSpec,
  reboot: afterRestore,
  uncordon: afterRestore,
  'upgrade os': afterRestore,
  'volume backup': afterWorkingRun,
  'volume restore': afterWorkingRun,
  'backup verify': afterActiveRun,
  'etcd defrag': (work) => (work.isDefragHeld() ? afterActiveRun(work) : []),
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
