// Follows all pods with one list and then Kubernetes's watch, so that the work depends on how many of them
// change. The watch also shows what has happened between two rounds.
import { tryParseJson } from '@drover/protocol'
import { nameOfProblem } from '@drover/protocol/health'
import * as z from 'zod'
import { type DiagnosedPod, DiagnosedPodSchema } from '../../core/applications/pod-cause.ts'
import { type PodSummary, summarizePod, workloadRefOf } from '../../core/applications/pod-summary.ts'
import type { ObjectRef } from '../../core/applications/workloads.ts'
import { runningPodsQuery } from '../../host/read/workload-pods.ts'
import type { K3sContext } from '../check.ts'
import { runMinorGc } from '../minor-gc.ts'
import { MAX_BYTES, visitItems } from './lists.ts'

type Selection = { readonly path: `/${string}`; readonly keeps: (workload: ObjectRef) => boolean }

const RUNNING: Selection = { path: `/api/v1/pods?${runningPodsQuery()}`, keeps: () => true }
/** Kubernetes's own controllers replace their ended pods, of which a cluster may keep thousands. */
const ENDED: Selection = {
  path: `/api/v1/pods?fieldSelector=${encodeURIComponent(
    'spec.restartPolicy=Always,status.phase!=Pending,status.phase!=Running,status.phase!=Unknown',
  )}`,
  keeps: ({ apiVersion }) => apiVersion !== 'apps/v1',
}
/** A list also forgets the workloads that are gone. */
const RELIST_MS = 21_600_000
/** A watch takes a second, so while a user waits, this many pods are listed instead. */
const FEW_PODS = 100

const EventSchema = z.lazy(() =>
  z.object({ type: z.enum(['ADDED', 'MODIFIED', 'DELETED', 'BOOKMARK']), object: DiagnosedPodSchema }),
)

type Cache = {
  readonly selection: Selection
  /** By UID. */
  readonly pods: Map<string, PodSummary>
  /** The pods of a workload share one object, by which they are grouped. */
  readonly workloads: Map<string, ObjectRef>
  readonly listedAt: number
  version: string
  /** How many pods the list had, also those that aren't kept. */
  listed: number
}

const put = (
  { selection, pods, workloads }: Cache,
  pod: DiagnosedPod,
  before: PodSummary | undefined,
): void => {
  const ref = workloadRefOf(pod)
  if (!selection.keeps(ref)) return
  const workload = workloads.getOrInsert(nameOfProblem(ref), ref)
  pods.set(pod.metadata.uid, summarizePod(pod, { workload, before, now: Date.now() }))
}

const list = async (
  { api, now }: K3sContext,
  selection: Selection,
  before: Cache | undefined,
): Promise<Cache> => {
  const cache: Cache = {
    selection,
    pods: new Map(),
    workloads: new Map(),
    listedAt: now,
    version: '',
    listed: 0,
  }
  cache.version = await visitItems(api, selection.path, (item) => {
    const pod = DiagnosedPodSchema.parse(item)
    cache.listed += 1
    put(cache, pod, before?.pods.get(pod.metadata.uid))
  })
  return cache
}

/** Returns false if the changes can't be had, as when the API no longer remembers them. */
const applyChanges = async ({ api }: K3sContext, cache: Cache): Promise<boolean> => {
  const query = `watch=1&allowWatchBookmarks=true&timeoutSeconds=1&resourceVersion=${cache.version}`
  const response = await api.send(`${cache.selection.path}&${query}`, { maxBytes: MAX_BYTES })
  if (response?.status !== 200) return false
  for (const [line] of response.body.matchAll(/[^\n]+/g)) {
    const { type, object } = EventSchema.safeParse(tryParseJson(line)).data ?? {}
    if (object === undefined) return false
    if (type === 'DELETED') cache.pods.delete(object.metadata.uid)
    else if (type !== 'BOOKMARK') put(cache, object, cache.pods.get(object.metadata.uid))
    cache.version = object.metadata.resourceVersion
  }
  runMinorGc()
  return true
}

/** A restore sets the versions back, which a watch wouldn't notice. It restarts k3s, though. */
const canWatch = ({ version, listedAt, listed }: Cache, { now, upSince }: K3sContext, isRequested: boolean) =>
  version !== '' && listedAt >= upSince && now - listedAt < RELIST_MS && !(isRequested && listed <= FEW_PODS)

const follow = (selection: Selection) => {
  let cache: Cache | undefined
  return async (context: K3sContext, isRequested: boolean): Promise<Iterable<PodSummary>> => {
    if (
      cache === undefined ||
      !canWatch(cache, context, isRequested) ||
      !(await applyChanges(context, cache))
    )
      cache = await list(context, selection, cache)
    return cache.pods.values()
  }
}

/**
 * The pods that haven't ended or weren't meant to, by the name of their workload, such as `Deployment
 * shop/web`.
 */
export type PodGroups = ReadonlyMap<string, readonly PodSummary[]>

export const createPodCache = () => {
  const readers = [RUNNING, ENDED].map(follow)
  return async (context: K3sContext, isRequested: boolean): Promise<PodGroups> => {
    const groups = new Map<string, readonly PodSummary[]>()
    for (const selected of await Promise.all(readers.map((read) => read(context, isRequested))))
      for (const [ref, pods] of Map.groupBy(selected, ({ workload }) => workload))
        groups.set(nameOfProblem(ref), groups.get(nameOfProblem(ref))?.concat(pods) ?? pods)
    return groups
  }
}
