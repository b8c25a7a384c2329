// One rule for every kind of workload: it is down while none of its pods stays ready.
import { type ApplicationProblem, nameOfProblem } from '@drover/protocol/health'
import {
  type DownWorkload,
  judgeOutages,
  type Outage,
  outagesToDiagnose,
  recordSample,
  withCause,
  workloadProblemsOf,
} from '../../core/applications/outages.ts'
import { isFlapping, keepsBeingKilled, type PodSummary } from '../../core/applications/pod-summary.ts'
import {
  type Controller,
  identityOf,
  isRowDown,
  type ObjectRef,
  podCountsOf,
  type ScaledKind,
  ScaledWorkloadSchema,
  toController,
  type Workload,
  workloadsPathOf,
} from '../../core/applications/workloads.ts'
import { WORKLOAD_KINDS } from '../../core/kubernetes/workload.ts'
import type { K3sContext } from '../check.ts'
import { isComponentEnabled, PACKAGED_COMPONENTS } from '../checks/packaged-components.ts'
import { runMinorGc } from '../minor-gc.ts'
import { readItems, readRows } from './lists.ts'
import { createPodCache } from './pod-cache.ts'
import { readCause } from './read-cause.ts'
import { createWorkloadReader, type Round, UNREAD } from './read-workload.ts'
import { createCronJobWatcher } from './watch-cron-jobs.ts'
import type { Watcher } from './watcher.ts'

/** This limits a round's work in a cluster where everything is down. The others wait for their causes. */
const MAX_DIAGNOSES = 8
const RELIST_MS = 600_000

type Candidate = { readonly ref: ObjectRef; readonly controller?: Controller }

/**
 * Lists the workloads that want pods and have no ready one, because pods can't show that there are none. A
 * table is a fraction of the objects' size, but lacks namespaces, so the objects are read when it changes.
 */
const createUnmetLister = (kind: ScaledKind) => {
  const path = workloadsPathOf(kind)
  const schema = ScaledWorkloadSchema.transform((workload): readonly Candidate[] => {
    const { ready, wanted } = podCountsOf(kind, workload)
    if (ready > 0 || wanted === 0) return []
    const { metadata, status } = workload
    const refusal = status.conditions.find(({ type }) => type === 'ReplicaFailure')?.message
    const ref = { apiVersion: 'apps/v1', kind, namespace: metadata.namespace, name: metadata.name }
    return [{ ref, controller: { ...toController(metadata), refusal } }]
  })
  let last: { readonly rows: string; readonly at: number; readonly down: readonly Candidate[] } | null = null
  return async ({ api, now }: K3sContext): Promise<readonly Candidate[]> => {
    const down = (await readRows(api, path))?.flatMap((row, at) =>
      isRowDown(row) ? `${String(at)} ${row('Name')}` : [],
    )
    if (last !== null && last.rows === down?.join() && now - last.at < RELIST_MS) return last.down
    const listed = down?.length === 0 ? [] : (await readItems(api, path, schema)).flat()
    last = listed.length === down?.length ? { rows: down.join(), at: now, down: listed } : null
    return listed
  }
}

/** k3s's packaged components have a check of their own. */
const isPackaged = async (context: K3sContext, { namespace, name }: ObjectRef): Promise<boolean> => {
  const component = PACKAGED_COMPONENTS.find((one) => namespace === 'kube-system' && one.name === name)
  return component !== undefined && isComponentEnabled(context, component)
}

const isWatched = ({ isTask, isExempt }: PodSummary): boolean => !isTask && !isExempt

/** Returns null for a workload that is gone or isn't checked. A bare pod's summary saves a request. */
const resolve = async ({ context, groups, read }: Round, { ref, controller }: Candidate) => {
  if (await isPackaged(context, ref)) return null
  if (ref.kind !== 'Pod') return read(context, ref, controller)
  const [pod] = groups.get(nameOfProblem(ref)) ?? []
  return pod?.isTerminating === false && isWatched(pod) ? read(context, ref, UNREAD) : null
}

const withPodStates = (workload: Workload, pods: readonly PodSummary[], now: number): DownWorkload => {
  const live = pods.filter(({ isTerminating }) => !isTerminating)
  return {
    ...workload,
    isBackingOff: live.length > 0 && live.every(({ isBackingOff }) => isBackingOff),
    startMs: live.reduce((ms, { start }) => (start && now < start.endsAt ? Math.max(ms, start.ms) : ms), 0),
  }
}

const findDown = async (round: Round, unmet: readonly Candidate[]): Promise<readonly DownWorkload[]> => {
  const now = Date.now()
  const candidates = new Map(unmet.map((one) => [nameOfProblem(one.ref), one]))
  for (const [name, pods] of round.groups) {
    const pod = pods.some((one) => one.isReady && !isFlapping(one, now)) ? undefined : pods.find(isWatched)
    if (pod !== undefined) candidates.getOrInsert(name, { ref: pod.workload })
  }
  const down: DownWorkload[] = []
  for (const [name, candidate] of candidates) {
    const workload = await resolve(round, candidate)
    if (workload !== null) down.push(withPodStates(workload, round.groups.get(name) ?? [], now))
  }
  return down
}

const findKilled = async (round: Round): Promise<readonly ApplicationProblem[]> => {
  const now = Date.now()
  const problems: ApplicationProblem[] = []
  for (const pods of round.groups.values()) {
    const pod = pods.find((one) => keepsBeingKilled(one, now) && isWatched(one))
    const workload = pod && (await resolve(round, { ref: pod.workload }))
    if (!workload || pod.kills === undefined) continue
    const { container, firstAt: since, isOutOfMemory } = pod.kills
    const evidence = isOutOfMemory
      ? 'it runs out of memory (OOMKilled)'
      : 'a signal ends it, as after a failed liveness probe'
    const cause = { reason: 'ContainerKilled', object: pod.name, container, evidence } as const
    problems.push({ ...identityOf(workload), ...cause, since, isLasting: true })
  }
  return problems
}

/** A workload that is deleted or exempted needn't prove that it has recovered. */
const withoutGone = async (round: Round, outages: readonly Outage[]): Promise<readonly Outage[]> => {
  const kept: Outage[] = []
  for (const outage of outages)
    if (outage.isDown || !outage.isLasting || (await resolve(round, { ref: outage.workload })))
      kept.push(outage)
  return kept
}

export const createWorkloadWatcher = (): Watcher => {
  const listers = WORKLOAD_KINDS.map(createUnmetLister)
  const readPods = createPodCache()
  const read = createWorkloadReader()
  const watchCronJobs = createCronJobWatcher()
  let outages: readonly Outage[] = []
  return async (context, isRequested): Promise<readonly ApplicationProblem[]> => {
    const { api, now, upSince } = context
    const groups = await readPods(context, isRequested)
    const round = { context, groups, read }
    const unmet: Candidate[] = []
    for (const list of listers) unmet.push(...(await list(context)))
    // After a start of k3s, each workload gets the whole time to come up.
    const known = outages.filter(({ isLasting, firstSeenAt }) => isLasting || firstSeenAt >= upSince)
    const down = await findDown(round, unmet)
    const sampled = await withoutGone(round, recordSample(known, down, { now, wallTime: Date.now() }))
    const diagnosed = new Map<Outage, Outage>()
    for (const outage of outagesToDiagnose(sampled, { now, isRequested }).slice(0, MAX_DIAGNOSES)) {
      const cause = await readCause(api, outage.workload, groups.get(nameOfProblem(outage.workload)) ?? [])
      diagnosed.set(outage, withCause(outage, cause, now))
      runMinorGc()
    }
    outages = judgeOutages(
      sampled.map((outage) => diagnosed.get(outage) ?? outage),
      now,
    )
    const problems = workloadProblemsOf(outages)
    const lasting = new Set(problems.filter(({ isLasting }) => isLasting).map(nameOfProblem))
    const killed = (await findKilled(round)).filter((problem) => !lasting.has(nameOfProblem(problem)))
    return [...problems, ...killed, ...(await watchCronJobs(round, isRequested))]
  }
}
