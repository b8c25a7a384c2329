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

const PATH = `/api/v1/pods?${runningPodsQuery()}` as const
/** A list also forgets the workloads that are gone. */
const RELIST_MS = 21_600_000
/** A watch takes a second, so while a user waits, this many pods are listed instead. */
const FEW_PODS = 100

const EventSchema = z.lazy(() =>
  z.object({ type: z.enum(['ADDED', 'MODIFIED', 'DELETED', 'BOOKMARK']), object: DiagnosedPodSchema }),
)

type Cache = {
  /** By UID. */
  readonly pods: Map<string, PodSummary>
  /** The pods of a workload share one object, by which they are grouped. */
  readonly workloads: Map<string, ObjectRef>
  readonly listedAt: number
  version: string
}

const put = ({ pods, workloads }: Cache, pod: DiagnosedPod, before: PodSummary | undefined): void => {
  const ref = workloadRefOf(pod)
  const workload = workloads.getOrInsert(nameOfProblem(ref), ref)
  pods.set(pod.metadata.uid, summarizePod(pod, { workload, before, now: Date.now() }))
}

const list = async ({ api, now }: K3sContext, before: Cache | undefined): Promise<Cache> => {
  const cache: Cache = { pods: new Map(), workloads: new Map(), listedAt: now, version: '' }
  cache.version = await visitItems(api, PATH, (item) => {
    const pod = DiagnosedPodSchema.parse(item)
    put(cache, pod, before?.pods.get(pod.metadata.uid))
  })
  return cache
}

/** Returns false if the changes can't be had, as when the API no longer remembers them. */
const applyChanges = async ({ api }: K3sContext, cache: Cache): Promise<boolean> => {
  const query = `watch=1&allowWatchBookmarks=true&timeoutSeconds=1&resourceVersion=${cache.version}`
  const response = await api.send(`${PATH}&${query}`, { maxBytes: MAX_BYTES })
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
const canWatch = ({ version, listedAt, pods }: Cache, { now, upSince }: K3sContext, isRequested: boolean) =>
  version !== '' &&
  listedAt >= upSince &&
  now - listedAt < RELIST_MS &&
  !(isRequested && pods.size <= FEW_PODS)

/** The pods that haven't ended, by the name of their workload, such as `Deployment shop/web`. */
export type PodGroups = ReadonlyMap<string, readonly PodSummary[]>

export const createPodCache = () => {
  let cache: Cache | undefined
  return async (context: K3sContext, isRequested: boolean): Promise<PodGroups> => {
    if (
      cache === undefined ||
      !canWatch(cache, context, isRequested) ||
      !(await applyChanges(context, cache))
    )
      cache = await list(context, cache)
    const groups = Map.groupBy(cache.pods.values(), ({ workload }) => workload)
    return new Map([...groups].map(([ref, pods]) => [nameOfProblem(ref), pods]))
  }
}
