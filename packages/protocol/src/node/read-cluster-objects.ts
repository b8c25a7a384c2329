import * as z from 'zod'
import { errorMessageOf } from '../errors/error-message.ts'
import { type ClusterObjects, ListedNodeSchema, ListedWorkloadSchema } from '../health/cluster-damage.ts'
import { WorkloadPodSchema } from '../health/workload-pod.ts'
import { tryParseJson } from '../base/json.ts'

/** Sends a GET request to the Kubernetes API. Returns null if there is no response in time. */
type Get = (path: `/${string}`) => Promise<{ readonly status: number; readonly body: string } | null>

/** A page must fit within the Drover agent's limit for a response. */
const PAGE_SIZE = 100

const list = async <T>(get: Get, path: `/${string}`, item: z.ZodType<T>): Promise<readonly T[]> => {
  const schema = z.object({
    metadata: z.object({ continue: z.string().default('') }).prefault({}),
    items: z.array(item),
  })
  const items: T[] = []
  for (let next = ''; ;) {
    const response = await get(`${path}?limit=${String(PAGE_SIZE)}${next}`)
    if (response === null) throw new Error("the Kubernetes API doesn't answer in time")
    if (response.status !== 200)
      throw new Error(`the Kubernetes API answers GET ${path} with HTTP ${String(response.status)}`)
    const page = schema.safeParse(tryParseJson(response.body)).data
    if (page === undefined) throw new Error(`the Kubernetes API's answer to GET ${path} can't be read`)
    items.push(...page.items)
    if (page.metadata.continue === '') return items
    next = `&continue=${encodeURIComponent(page.metadata.continue)}`
  }
}

/** Reads what `judgeCluster` needs, or says why it can't. */
export const readClusterObjects = (get: Get): Promise<ClusterObjects> =>
  Promise.all([
    list(get, '/api/v1/nodes', ListedNodeSchema),
    list(get, '/api/v1/pods', WorkloadPodSchema),
    ...['Deployment', 'StatefulSet', 'DaemonSet'].map(async (kind) =>
      (await list(get, `/apis/apps/v1/${kind.toLowerCase()}s`, ListedWorkloadSchema)).map((one) => ({
        ...one,
        kind,
      })),
    ),
  ]).then(
    ([nodes, pods, ...workloads]) => ({ nodes, pods, workloads: workloads.flat() }),
    (error: unknown) => ({ error: errorMessageOf(error) }),
  )
