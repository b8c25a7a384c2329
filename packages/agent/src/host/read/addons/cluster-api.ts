import * as z from 'zod'
import { tryParseJson } from '@drover/protocol'
import { parseJsonAs } from '../../../core/json.ts'
import { type KubeTableRow, parseKubeTableRows } from '../../../core/kubernetes/table.ts'
import { type Metadata, MetadataSchema } from '../../../core/kubernetes/workload.ts'
import type { HostReader } from '../../host.ts'
import { ADMIN_IDENTITY } from '../../kube.ts'
import { apiError, listObjects } from '../kube-objects.ts'

type Path = `/${string}`

/** Reads this server's Kubernetes API. What doesn't exist reads as empty. */
export type ClusterApi = {
  readonly text: (path: Path) => Promise<string>
  readonly object: <T>(path: Path, schema: z.ZodType<T>) => Promise<T | null>
  /** Lists those objects that match the schema. */
  readonly list: <T>(path: Path, schema: z.ZodType<T>) => Promise<readonly T[]>
  /** Lists only the metadata of objects. */
  readonly metadata: (path: Path) => Promise<readonly Metadata[]>
  readonly rows: (path: Path) => Promise<readonly KubeTableRow[]>
}

const MetadataTableSchema = z.lazy(() =>
  z.object({ rows: z.array(z.object({ object: z.object({ metadata: MetadataSchema }) })) }),
)

export const labelQuery = (selector: string): string => `labelSelector=${encodeURIComponent(selector)}`

/** Creates a client for one poll. It sends each request only once. */
export const createClusterApi = (host: HostReader): ClusterApi => {
  const requests = new Map<string, Promise<string>>()
  const send = async (path: Path, isTable: boolean): Promise<string> => {
    const response = await host.kube.get(ADMIN_IDENTITY, path, isTable)
    if (response?.status === 200) return response.body
    // The API answers 400 for the log of a container that hasn't run.
    if (response?.status === 404 || response?.status === 400) return ''
    throw apiError(`GET ${path}`, response)
  }
  const get = (path: Path, isTable = false): Promise<string> =>
    requests.getOrInsertComputed(path, () => send(path, isTable))
  return {
    text: (path) => get(path),
    object: async (path, schema) => parseJsonAs(schema, await get(path)),
    list: async (path, schema) =>
      (await listObjects(host, path, schema.nullable().catch(null))).filter((item) => item !== null),
    metadata: async (path) =>
      parseJsonAs(MetadataTableSchema, await get(path, true))?.rows.map(({ object }) => object.metadata) ??
      [],
    rows: async (path) => parseKubeTableRows(tryParseJson(await get(path, true))) ?? [],
  }
}
