import type { ApplicationProblem } from '@drover/protocol/health'
import {
  type Diagnosis,
  judgeOutages,
  type Outage,
  outagesToDiagnose,
  recordSample,
  withDiagnosis,
  workloadProblemsOf,
} from '../../core/applications/outages.ts'
import {
  areAllBackingOff,
  type DiagnosedPod,
  DiagnosedPodSchema,
  eventCauseOf,
  findStatusCause,
  hasLeftCrashLoop,
  type PodCause,
} from '../../core/applications/pod-cause.ts'
import {
  type DownWorkload,
  isRowDown,
  toDownWorkload,
  WatchedWorkloadSchema,
  type WorkloadKind,
  workloadsPathOf,
} from '../../core/applications/workloads.ts'
import { PodEventSchema, type PodStart, podStartOf } from '../../core/kubernetes/pod-start.ts'
import { WORKLOAD_KINDS } from '../../core/kubernetes/workload.ts'
import { labelQuery } from '../../host/read/addons/cluster-api.ts'
import { runningPodsQuery } from '../../host/read/workload-pods.ts'
import type { K3sContext } from '../check.ts'
import { isComponentEnabled, PACKAGED_COMPONENTS } from '../checks/packaged-components.ts'
import type { KubeApi } from '../kube-api.ts'
import { listOf } from '../kube-objects.ts'
import { runMinorGc } from '../minor-gc.ts'
import { readItems, readRows } from './lists.ts'
import type { Watcher } from './watcher.ts'

/** These limit a round's work in a cluster where everything is down. */
const MAX_DIAGNOSES = 8
const MAX_PODS = 5
const RELIST_MS = 600_000

const PodListSchema = listOf(DiagnosedPodSchema)
const EventListSchema = listOf(PodEventSchema)

/** A table is a fraction of the objects' size, but lacks namespaces. The objects are read when it changes. */
const createDownLister = (kind: WorkloadKind) => {
  const path = workloadsPathOf(kind)
  const schema = WatchedWorkloadSchema.transform((workload) => toDownWorkload(kind, workload))
  let last: { readonly rows: string; readonly at: number; readonly down: readonly DownWorkload[] } | null =
    null
  return async ({ api, now }: K3sContext): Promise<readonly DownWorkload[]> => {
    const down = (await readRows(api, path))?.flatMap((row, at) =>
      isRowDown(row) ? `${String(at)} ${row('Name')}` : [],
    )
    if (last !== null && last.rows === down?.join() && now - last.at < RELIST_MS) return last.down
    const listed = down?.length === 0 ? [] : (await readItems(api, path, schema)).flatMap((one) => one ?? [])
    last = listed.length === down?.length ? { rows: down.join(), at: now, down: listed } : null
    return listed
  }
}

const readLatestEvent = async (api: KubeApi, namespace: string, uid: string): Promise<PodStart> => {
  const path = `/api/v1/namespaces/${namespace}/events?fieldSelector=involvedObject.uid%3D${uid}&limit=50`
  return podStartOf((await api.get(path, EventListSchema))?.items ?? [])
}

const readCause = async (
  api: KubeApi,
  { namespace, uid, refusal }: DownWorkload,
  pods: readonly DiagnosedPod[],
): Promise<PodCause> => {
  const live = pods.filter(({ metadata }) => metadata.deletionTimestamp === undefined)
  const cause = findStatusCause(live, Date.now())
  if (cause !== undefined) return cause
  const pod = live[0] ?? pods[0]
  const event = await readLatestEvent(api, namespace, pod?.metadata.uid ?? uid)
  if (pod !== undefined) return eventCauseOf(pod, event)
  const warning = event.kind === 'creating' ? event.warning : null
  return { reason: 'PodsNotCreated', evidence: refusal ?? warning ?? 'its controller has created none' }
}

const diagnose = async (api: KubeApi, workload: DownWorkload): Promise<Diagnosis> => {
  const query = `${labelQuery(workload.selector)}&${runningPodsQuery()}&limit=${String(MAX_PODS)}`
  const pods =
    (await api.get(`/api/v1/namespaces/${workload.namespace}/pods?${query}`, PodListSchema))?.items ?? []
  return {
    cause: await readCause(api, workload, pods),
    isBackingOff: areAllBackingOff(pods),
    hasLeftCrashLoop: hasLeftCrashLoop(pods),
  }
}

/** k3s's packaged components have a check of their own. */
const isPackaged = async (context: K3sContext, { namespace, name }: DownWorkload): Promise<boolean> => {
  const component = PACKAGED_COMPONENTS.find((one) => namespace === 'kube-system' && one.name === name)
  return component !== undefined && isComponentEnabled(context, component)
}

/** Watches the Deployments, StatefulSets and DaemonSets. */
export const createWorkloadWatcher = (): Watcher => {
  const listers = WORKLOAD_KINDS.map(createDownLister)
  let outages: readonly Outage[] = []
  return async (context, isRequested): Promise<readonly ApplicationProblem[]> => {
    const { api, now, upSince } = context
    const down: DownWorkload[] = []
    for (const list of listers)
      for (const workload of await list(context))
        if (!(await isPackaged(context, workload))) down.push(workload)
    // After a start of k3s, each workload gets the whole time to come up.
    const known = outages.filter(({ isLasting, firstSeenAt }) => isLasting || firstSeenAt >= upSince)
    const sampled = recordSample(known, down, { now, wallTime: Date.now() })
    const diagnosed = new Map<Outage, Outage>()
    for (const outage of outagesToDiagnose(sampled, { now, isRequested }).slice(0, MAX_DIAGNOSES)) {
      diagnosed.set(outage, withDiagnosis(outage, await diagnose(api, outage.workload), now))
      runMinorGc()
    }
    outages = judgeOutages(
      sampled.map((outage) => diagnosed.get(outage) ?? outage),
      now,
    )
    return workloadProblemsOf(outages, now)
  }
}
