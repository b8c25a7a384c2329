// Decides whether a cluster would accept a remedy now, and what must come first otherwise.
import { formatNameList, type Run } from '@drover/protocol'
import {
  createRemedy,
  formatRemedies,
  type Remedy,
  type RemedyKind,
  type RemedyTrial,
} from '@drover/protocol/health'
import { canRegainQuorum } from '../quorum/judge-quorum.ts'
import { type Activity, isChangingHosts, isInMotion, isRunInProgress } from '../run/activity.ts'
import { appliesSpec, goesBeforeRecovery, type RunKind } from '../run/purpose.ts'
import { canRetryRun, hasRunStopped } from '../run/run.ts'
import { type Absence, findDeadStray, namesWhere, remedyForLoss, remedyWithoutQuorum } from './loss-remedy.ts'

/** What decides whether a cluster accepts a command now. The costly parts are computed only when needed. */
export type ClusterWork = Absence & {
  readonly run: (Pick<Run, 'id' | 'state'> & { readonly kind: RunKind }) | undefined
  readonly activity: Activity
  /** The hosts have a later spec than a restored database, so the stored one would take them back. */
  readonly isSpecOutdated?: boolean
  /** Whether hosts still lack a part of the spec, which keeps a rotation from starting. */
  readonly hasPendingChange: () => boolean
  readonly isDefragHeld: () => boolean
  /** The command that continues a recent run. */
  readonly continuationOf: (run: string) => Remedy | undefined
  /** The fix of the error for which the planner would refuse the approved spec. */
  readonly findSpecObstacle: () => string | undefined
}

type Rule = {
  /** Returns the command that does the remedy's job now, or what a person must do first. */
  readonly adapt?: (remedy: Remedy, work: ClusterWork) => Remedy | string
  /** Returns the commands that clear the cluster's run out of its way. */
  readonly after?: (work: ClusterWork) => readonly Remedy[]
}

/** A run that only waits may be waiting for the very hosts that are lost, and would never end. */
const afterRunThatHolds =
  (holds: (activity: Activity, work: ClusterWork) => boolean) =>
  (work: ClusterWork): readonly Remedy[] => {
    const { run, activity } = work
    if (run === undefined || !holds(activity, work)) return []
    // Resuming a run that is in progress changes nothing.
    return [isInMotion(activity) ? createRemedy('resume', run.id, '--wait') : createRemedy('cancel', run.id)]
  }

const afterRun = afterRunThatHolds(isRunInProgress)

/** Without a quorum, no run gets any further. */
const insteadOfRun = (work: ClusterWork): readonly Remedy[] =>
  afterRun(
    work.run?.state.kind === 'waiting' && work.activity === 'working'
      ? { ...work, activity: 'waiting' }
      : work,
  )

const afterSpec = (work: ClusterWork): readonly Remedy[] => {
  if (!work.hasPendingChange()) return afterRun(work)
  const { run, cluster } = work
  const apply = createRemedy('apply', cluster, '--wait')
  if (run === undefined || run.state.kind === 'done' || hasRunStopped(run)) return [apply]
  return [createRemedy('resume', run.id, '--wait'), ...(appliesSpec(run.kind) ? [] : [apply])]
}

/** Maintenance goes before a stopped run, except a restore or a deletion that nobody has cancelled. */
const afterRestore = (work: ClusterWork): readonly Remedy[] => {
  const { run } = work
  if (run === undefined || !canRetryRun(run) || run.state.kind === 'cancelled') return afterRun(work)
  return run.kind === 'restore' || run.kind === 'delete-cluster'
    ? [createRemedy('retry', run.id, '--wait')]
    : []
}

const bringBackApi = ({ cluster }: ClusterWork): string => `bring the API of ${cluster} back`
const bringBack = (hosts: readonly string[]): string => `bring ${formatNameList(hosts)} back`

/** A run that has interrupted the API brings it back by itself. */
const needsApi = (remedy: Remedy, work: ClusterWork): Remedy | string =>
  work.quorum.state === 'held' || isChangingHosts(work.activity) ? remedy : bringBackApi(work)

const needsAllServers = (remedy: Remedy, work: ClusterWork): Remedy | string => {
  const lost = namesWhere(work, 'server', 'lost')
  return lost.length > 0 ? bringBack(lost) : needsApi(remedy, work)
}

const needsServer = (remedy: Remedy, work: ClusterWork): Remedy | string =>
  namesWhere(work, 'server', 'connected').length > 0 ? remedy : bringBackApi(work)

/** Lost servers are given up together, and only a snapshot can replace a majority. */
const adaptReplacement = (remedy: Remedy, work: ClusterWork): Remedy | string => {
  const [name = '', ...rest] = remedy.args
  const host = work.members.find((member) => member.name === name)
  if (host?.presence !== 'lost') return `wait until ${name} counts as lost`
  if (host.role === 'agent') return work.quorum.state === 'held' ? remedy : bringBackApi(work)
  const stray = findDeadStray(work)
  if (stray !== undefined) return `remove the dead etcd member with kubectl delete node ${stray}`
  const loss = remedyForLoss(work)
  if (loss === null) return bringBackApi(work)
  return rest.includes('--with') ? createRemedy('replace host', ...loss.hosts, ...rest) : loss.remedy
}

const adaptRestore = (remedy: Remedy, work: ClusterWork): Remedy | string => {
  const away = namesWhere(work, 'server', 'away', 'lost')
  const isNeeded = !canRegainQuorum(work.quorum) || remedy.args.includes('--onto')
  if (isNeeded && away.length > 0) return remedyWithoutQuorum(work)?.remedy ?? bringBack(away)
  if (remedy.args.includes('--without')) return bringBackApi(work)
  return away.length === 0 ? remedy : createRemedy('restore', ...remedy.args, '--without', ...away)
}

const adaptApply = (remedy: Remedy, work: ClusterWork): Remedy | string => {
  const lost = namesWhere(work, 'server', 'lost')
  if (lost.length > 0 && !canRegainQuorum(work.quorum)) return bringBack(lost)
  // What would stop a plan in the middle of a run is gone when the run ends.
  const obstacle = isChangingHosts(work.activity) ? undefined : work.findSpecObstacle()
  return obstacle ?? (work.isSpecOutdated === true ? createRemedy('apply', '-f', 'SPEC') : remedy)
}

/** They would have to wait for the run, and Drover itself tries them in that window. */
const adaptOsUpdates = (remedy: Remedy, work: ClusterWork): Remedy | string =>
  work.activity === 'scheduled' && work.hasPendingChange()
    ? `wait for the window of ${work.cluster}`
    : needsAllServers(remedy, work)

/** A paused run is resumed, and one whose plan is out of date needs a new plan. */
const adaptRetry = (remedy: Remedy, work: ClusterWork): Remedy | string => {
  const next = work.continuationOf(remedy.args.join()) ?? remedy
  return next.kind === 'apply' ? adaptApply(next, work) : next
}

const RULES: Readonly<Record<RemedyKind, Rule>> = {
  apply: { adapt: adaptApply },
  'backup verify': { adapt: needsServer, after: afterRunThatHolds(isChangingHosts) },
  cancel: {},
  'etcd defrag': { after: (work) => (work.isDefragHeld() ? afterRunThatHolds(isInMotion)(work) : []) },
  reboot: { adapt: needsAllServers, after: afterRestore },
  'replace host': {
    adapt: adaptReplacement,
    after: (work) => (goesBeforeRecovery(work.run?.kind) ? insteadOfRun(work) : []),
  },
  restore: { adapt: adaptRestore, after: insteadOfRun },
  resume: {},
  retry: { adapt: adaptRetry },
  rotate: { adapt: needsAllServers, after: afterSpec },
  'snapshot create': { adapt: needsApi },
  'upgrade os': { adapt: adaptOsUpdates, after: afterSpec },
  'volume backup': { adapt: needsApi, after: afterRunThatHolds(isChangingHosts) },
  'volume move': { adapt: needsApi },
  'volume restore': { adapt: needsApi, after: afterRestore },
}

export const tryRemedy = (remedy: Remedy, work: ClusterWork): RemedyTrial => {
  const adapted = RULES[remedy.kind].adapt?.(remedy, work) ?? remedy
  if (typeof adapted === 'string') return { obstacle: adapted }
  const first = RULES[adapted.kind].after?.(work) ?? []
  return {
    ...(adapted !== remedy && { remedy: formatRemedies([adapted]) }),
    ...(first.length > 0 && { prerequisite: formatRemedies(first) }),
  }
}
