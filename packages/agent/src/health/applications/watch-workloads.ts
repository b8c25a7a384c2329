// One rule for every kind of workload: it has an outage while fewer than half of its pods stay ready.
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
import {
  areTasksStuck,
  isLive,
  keepsBeingKilled,
  type PodSummary,
  staysReady,
} from '../../core/applications/pod-summary.ts'
import {
  type Controller,
  identityOf,
  lacksMostPods,
  type ObjectRef,
  type PodCounts,
  podCountsOf,
  podCountsOfRow,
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

/** Any task takes a moment to start, so a series of short ones would look like one that never does. */
const TASK_START_MS = 60_000
/** The Jobs of these have checks of their own. */
const CHECKED_JOB_OWNERS = ['CronJob', 'HelmChart']

type Candidate = { readonly ref: ObjectRef; readonly controller?: Controller; readonly counts?: PodCounts }

/**
 * Lists the workloads that lack most of the pods that they want, because pods can't show what is missing. A
 * table is a fraction of the objects' size, but lacks namespaces, so the objects are read when it changes.
 */
const createUnmetLister = (kind: ScaledKind) => {
  const path = workloadsPathOf(kind)
  const schema = ScaledWorkloadSchema.transform((workload): readonly Candidate[] => {
    const counts = podCountsOf(kind, workload)
    if (!lacksMostPods(counts)) return []
    const { metadata, status } = workload
    const refusal = status.conditions.find(({ type }) => type === 'ReplicaFailure')?.message
    const ref = { apiVersion: 'apps/v1', kind, namespace: metadata.namespace, name: metadata.name }
    return [{ ref, counts, controller: { ...toController(metadata), refusal } }]
  })
  let last: { readonly rows: string; readonly at: number; readonly down: readonly Candidate[] } | null = null
  return async ({ api, now }: K3sContext): Promise<readonly Candidate[]> => {
    const down = (await readRows(api, path))?.flatMap((row, at) =>
      lacksMostPods(podCountsOfRow(row))
        ? `${String(at)} ${row('Name')} ${row('Ready')} ${row('Desired')}`
        : [],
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
  if (ref.kind === 'Job') {
    // Nothing may depend on a person's Job, but an operator's resource waits for its own.
    const job = await read(context, ref, controller)
    return job?.owner === undefined || CHECKED_JOB_OWNERS.includes(job.owner.kind) ? null : job
  }
  if (ref.kind !== 'Pod') return read(context, ref, controller)
  const [pod] = groups.get(nameOfProblem(ref)) ?? []
  return pod?.isTerminating === false && isWatched(pod) ? read(context, ref, UNREAD) : null
}

const withPodStates = (workload: Workload, pods: readonly PodSummary[], now: number): DownWorkload => {
  const live = pods.filter(isLive)
  return {
    ...workload,
    isBackingOff: live.length > 0 && live.every(({ isBackingOff }) => isBackingOff),
    startMs: live.reduce((ms, { start }) => (start && now < start.endsAt ? Math.max(ms, start.ms) : ms), 0),
  }
}

/** Judges a workload by its pods alone. Pods that have ended may have been replaced, so they aren't wanted. */
const candidateOf = (pods: readonly PodSummary[], now: number): Candidate | undefined => {
  const checked = pods.filter(({ isExempt }) => !isExempt)
  const ref = checked[0]?.workload
  if (ref === undefined) return undefined
  const ready = pods.filter((pod) => staysReady(pod, now)).length
  if (ready === 0)
    return checked.some(isWatched) || areTasksStuck(pods, TASK_START_MS, now) ? { ref } : undefined
  // A rollout's extra pods aren't wanted either, so Kubernetes's own kinds go by their status.
  if (ref.apiVersion === 'apps/v1') return undefined
  const counts = { ready, wanted: checked.filter((pod) => isWatched(pod) && isLive(pod)).length }
  return lacksMostPods(counts) ? { ref, counts } : undefined
}

const findDown = async (round: Round, unmet: readonly Candidate[]): Promise<readonly DownWorkload[]> => {
  const now = Date.now()
  const candidates = new Map(unmet.map((one) => [nameOfProblem(one.ref), one]))
  for (const [name, pods] of round.groups) {
    const candidate = candidateOf(pods, now)
    if (candidate !== undefined) candidates.getOrInsert(name, candidate)
  }
  const down: DownWorkload[] = []
  for (const [name, candidate] of candidates) {
    const workload = await resolve(round, candidate)
    if (workload === null) continue
    const pods = round.groups.get(name) ?? []
    const isPartlyUp = candidate.counts?.ready !== 0 && pods.some((pod) => staysReady(pod, now))
    down.push({ ...withPodStates(workload, pods, now), counts: isPartlyUp ? candidate.counts : undefined })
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
      const { workload } = outage
      const pods = groups.get(nameOfProblem(workload)) ?? []
      const unready =
        workload.counts === undefined ? pods : pods.filter((pod) => !staysReady(pod, Date.now()))
      const cause = await readCause(api, workload, unready)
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
