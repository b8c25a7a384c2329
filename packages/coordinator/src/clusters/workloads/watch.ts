// Connects the planner's waits for workloads to the database. Call all of this under the global lock.
import {
  createMessage,
  type HostId,
  type InterruptedHost,
  type PlannerInput,
  type RunWorkloads,
} from '@drover/protocol'
import { nameOfProblem } from '@drover/protocol/health'
import {
  baselineFor,
  hostInterruptedBy,
  readingsWantedBy,
} from '../../core/planner/maintenance/await-workloads.ts'
import { describeLate } from '../../core/planner/maintenance/workload-waits.ts'
import type { RoundDecision } from '../../core/reconciler/decide-round.ts'
import { commit } from '../../fleet/commit.ts'
import type { CommitDeps, Context } from '../../fleet/context.ts'
import { wakeTask } from '../../fleet/state/tasks.ts'
import { type WorkloadWatch, WORKLOADS_TASK, workloadWatchesOf } from './workload-watches.ts'
import { inspectingServersOf } from '../../hosts/queries/inspect-cluster.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { RunRow } from '../../store/runs.ts'
import { readSetting } from '../../store/settings.ts'
import { lacksReadyPod, wantsApplicationHealth } from '../../core/health/application-problems.ts'
import { isAutoPatchRun } from '../../core/run/purpose.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { applicationCoverageOf, reportedProblemsOf } from '../../fleet/state/application-problems.ts'

/** It may be another one after each host, so only a person's skip excuses it. */
const UNLISTED = "a workload that the servers' reports leave out"

const downWorkloadsOf = ({ state }: CommitDeps, name: string): readonly string[] => {
  const cluster = state.clusters.get(name)
  if (cluster === undefined || !wantsApplicationHealth(cluster.spec)) return []
  const names = reportedProblemsOf(state, cluster).filter(lacksReadyPod).map(nameOfProblem)
  return applicationCoverageOf(state, cluster) === 'cut' ? [...names, UNLISTED] : names
}

/** A host's maintenance can also break a workload elsewhere, which no person would see in an unattended run. */
const newlyDownOf = (context: CommitDeps, run: RunRow, { downBefore }: WorkloadWatch): readonly string[] =>
  downBefore !== null && (run.origin === 'os-updates' || isAutoPatchRun(run))
    ? downWorkloadsOf(context, run.cluster).filter((name) => !downBefore.includes(name))
    : []

const watchOf = async (
  { db, state, now }: CommitDeps,
  { id: run, cluster }: RunRow,
): Promise<WorkloadWatch> => {
  const cached = workloadWatchesOf(state).get(cluster)
  if (cached?.run === run) return cached
  const stored = await readSetting(db, `workload-waits/${cluster}`)
  const { interrupted = {}, downBefore = null } = stored?.run === run ? stored : {}
  const watch: WorkloadWatch = {
    run,
    loadedAt: now(),
    interrupted,
    downBefore,
    readings: {},
    readAt: new WeakMap(),
    skippable: new Set(),
  }
  workloadWatchesOf(state).set(cluster, watch)
  return watch
}

/** Stores the hosts whose workloads a cluster's run waits for. */
export const saveInterrupted = async (
  context: CommitDeps,
  cluster: string,
  interrupted: RunWorkloads['interrupted'],
): Promise<void> => {
  const watch = workloadWatchesOf(context.state).get(cluster)
  if (watch === undefined) return
  const downBefore = watch.downBefore ?? downWorkloadsOf(context, cluster).filter((name) => name !== UNLISTED)
  await commit(context, {
    settings: [{ key: `workload-waits/${cluster}`, value: { run: watch.run, interrupted, downBefore } }],
  })
  Object.assign(watch, { interrupted, downBefore })
}

/** Adds what an active run knows about workloads to the planner's input. */
export const withWorkloads = async (
  context: CommitDeps & Pick<Context, 'hub'>,
  input: PlannerInput,
  { cluster, run }: { readonly cluster: ClusterRow; readonly run: RunRow | null },
): Promise<PlannerInput> => {
  if (run === null) return input
  const watch = await watchOf(context, run)
  const { interrupted, readings } = watch
  const newlyDown = newlyDownOf(context, run, watch)
  const canInspect = inspectingServersOf(context, cluster).length > 0
  return { ...input, workloads: { run: run.id, canInspect, interrupted, readings, newlyDown } }
}

/** Tells the user what a restore that is done hasn't waited for. */
const reportUnawaited = async (
  context: CommitDeps,
  cluster: string,
  { run, readings }: WorkloadWatch,
): Promise<void> => {
  const events = Object.values(readings).flatMap(({ restored }) => {
    if (restored === undefined || restored?.stranded.length === 0) return []
    const said =
      restored === null
        ? createMessage('restore.workloads-unknown')
        : createMessage('restore.workloads-left', { what: describeLate(restored.stranded) })
    return [{ at: context.now(), cluster, run, said }]
  })
  if (events.length > 0) await commit(context, { events })
}

/** Stores the baseline of each host that a round interrupts, so call it before that round's steps are sent. */
export const recordWorkloads = async (
  context: CommitDeps,
  input: PlannerInput,
  decision: RoundDecision,
): Promise<void> => {
  const { state } = context
  const { cluster } = input.spec
  const watch = workloadWatchesOf(state).get(cluster)
  if (watch === undefined) return
  const begun = decision.send.flatMap((action) => {
    const id = hostInterruptedBy(action)
    const baseline = id === undefined || id in watch.interrupted ? null : baselineFor(input, action, id)
    return id === undefined || baseline === null
      ? []
      : [[id, { ...baseline, boot: state.hosts.get(id)?.facts?.boot ?? '' }] as const]
  })
  if (begun.length > 0)
    await saveInterrupted(context, cluster, { ...watch.interrupted, ...Object.fromEntries(begun) })
  if (decision.run?.state.kind === 'done') await reportUnawaited(context, cluster, watch)
  // Interrupting another host makes all current readings out of date.
  watch.readings = begun.length > 0 ? {} : readingsWantedBy(input, decision.round.waits)
  if (Object.values(watch.readings).some((reading) => !watch.readAt.has(reading)))
    wakeTask(state, WORKLOADS_TASK)
  if (decision.run?.state.kind === 'done') workloadWatchesOf(state).delete(cluster)
}

const UNCHECKED_HOST: InterruptedHost = {
  before: { workloads: [], volumes: [], containers: [] },
  returns: true,
  boot: '',
}

/**
 * Ends a run's current waits for workloads or volumes, and returns the names of the affected hosts, or the
 * cluster's. Volumes hold data, so waits for volumes are skipped only when no waits for workloads are left.
 */
export const skipWorkloadWaits = async (context: CommitDeps, run: RunRow): Promise<readonly string[]> => {
  const watch = await watchOf(context, run)
  const newlyDown = newlyDownOf(context, run, watch)
  if (newlyDown.length > 0) watch.downBefore = [...(watch.downBefore ?? []), ...newlyDown]
  const all = Object.entries(watch.interrupted) as [HostId, InterruptedHost][]
  const kind =
    newlyDown.length > 0 || all.some(([, { before }]) => before.workloads.length > 0)
      ? 'workloads'
      : 'volumes'
  const skipped = [
    ...[...watch.skippable].map((id) => [id, UNCHECKED_HOST] as const),
    ...all
      .filter(([, { before }]) => before[kind].length > 0)
      .map(([id, host]) => [id, { ...host, before: { ...host.before, [kind]: [] } }] as const),
  ]
  await saveInterrupted(context, run.cluster, { ...watch.interrupted, ...Object.fromEntries(skipped) })
  watch.readings = {}
  watch.skippable.clear()
  const hosts = skipped.map(([id]) => hostNameOf(context.state, id))
  return hosts.length === 0 && newlyDown.length > 0 ? [run.cluster] : hosts
}
