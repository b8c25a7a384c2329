// Reads objects and lists from the Kubernetes API. What doesn't exist is null, and every failure throws
// ApiUnavailableError.
import * as z from 'zod'
import { parseJsonAs } from '../../core/json.ts'
import type { HostReader } from '../host.ts'
import { ADMIN_IDENTITY, ApiUnavailableError } from '../kube.ts'
import type { LoopbackResponse } from '../loopback.ts'

type Path = `/${string}`
type Server = Pick<HostReader, 'kube'>

/** Sends a GET request with some identity. Returns null if there is no response in time. */
export type KubeGet = (path: Path) => Promise<LoopbackResponse | null>

/** Small enough that a page of pods or Nodes fits within the size limit of a response. */
export const PAGE_SIZE = 50

export const StatusSchema = z.lazy(() => z.object({ message: z.string() }))
const PageSchema = z.lazy(() =>
  z.object({
    metadata: z.object({ continue: z.string().default('') }).prefault({}),
    items: z.array(z.unknown()),
  }),
)

export const isApiReady = async (host: Server): Promise<boolean> => {
  const response = await host.kube.getAsAdmin('/readyz')
  return response?.status === 200 && response.body.trim() === 'ok'
}

export const apiError = (request: string, response: LoopbackResponse | null): ApiUnavailableError => {
  if (response === null) return new ApiUnavailableError("the Kubernetes API doesn't answer")
  const reason = parseJsonAs(StatusSchema, response.body)?.message ?? `HTTP ${String(response.status)}`
  return new ApiUnavailableError(`the Kubernetes API refused ${request}: ${reason.slice(0, 300)}`)
}

/** For `catch`, where the caller can do without the answer. */
export const nullIfUnavailable = (error: unknown): null => {
  if (error instanceof ApiUnavailableError) return null
  throw error
}

const unreadableError = (path: Path): ApiUnavailableError =>
  new ApiUnavailableError(`the Kubernetes API's answer to GET ${path} can't be read`)

export const getObject = async <T>(get: KubeGet, path: Path, schema: z.ZodType<T>): Promise<T | null> => {
  const response = await get(path)
  if (response?.status === 404) return null
  if (response?.status !== 200) throw apiError(`GET ${path}`, response)
  const value = parseJsonAs(schema, response.body)
  if (value === null) throw unreadableError(path)
  return value
}

/** Reads all pages of a list. A `limit` in the path replaces the usual page size. */
export const getList = async <T>(get: KubeGet, path: Path, schema: z.ZodType<T>): Promise<T[] | null> => {
  const limit = `${path.includes('?') ? '&' : '?'}limit=${String(PAGE_SIZE)}`
  const first: Path = /[?&]limit=/.test(path) ? path : `${path}${limit}`
  const items: T[] = []
  for (let next = first; ;) {
    const page = await getObject(get, next, PageSchema)
    if (page === null) return null
    for (const item of page.items) {
      const parsed = schema.safeParse(item)
      if (!parsed.success) throw unreadableError(path)
      items.push(parsed.data)
    }
    if (page.metadata.continue === '') return items
    next = `${first}&continue=${encodeURIComponent(page.metadata.continue)}`
  }
}

export const asAdmin =
  ({ kube }: Server): KubeGet =>
  (path) =>
    kube.get(ADMIN_IDENTITY, path)

/** Reads an object as the cluster admin. */
export const readObject = <T>(host: Server, path: Path, schema: z.ZodType<T>): Promise<T | null> =>
  getObject(asAdmin(host), path, schema)

/** Lists objects as the cluster admin. A kind that isn't installed has none. */
export const listObjects = async <T>(host: Server, path: Path, schema: z.ZodType<T>): Promise<T[]> =>
  (await getList(asAdmin(host), path, schema)) ?? []
