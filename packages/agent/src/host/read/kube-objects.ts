// Reads objects and lists from the Kubernetes API. What doesn't exist is null, and every failure throws
// ApiUnavailableError.
import * as z from 'zod'
import { parseJsonAs } from '../../core/json.ts'
import type { HostReader } from '../host.ts'
import { ADMIN_IDENTITY, ApiUnavailableError, MAX_RESPONSE_BYTES } from '../kube.ts'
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
  const items: T[] = []
  for await (const page of getPages(get, path, schema)) {
    if (page === null) return null
    items.push(...page)
  }
  return items
}

/** Pages of large objects shrink to about this size. */
const PAGE_BYTES = MAX_RESPONSE_BYTES / 2

/** Reads a list one page at a time. Yields null if the list doesn't exist. */
export async function* getPages<T>(
  get: KubeGet,
  path: Path,
  schema: z.ZodType<T>,
): AsyncGenerator<T[] | null> {
  const limited: Path = /[?&]limit=/.test(path)
    ? path
    : `${path}${path.includes('?') ? '&' : '?'}limit=${String(PAGE_SIZE)}`
  const maxLimit = Number(/[?&]limit=(\d+)/.exec(limited)?.[1])
  const listSchema = z.array(schema)
  for (let limit = maxLimit, position = ''; ;) {
    const next = `${limited.replace(/(?<=[?&]limit=)\d+/, String(limit))}${position}` as Path
    const response = await get(next)
    if (response?.status === 404) {
      yield null
      return
    }
    if (response?.status !== 200) throw apiError(`GET ${next}`, response)
    if (response.isCutOff && limit > 1) {
      limit = Math.ceil(limit / 8)
      continue
    }
    const page = parseJsonAs(PageSchema, response.body)
    const items = listSchema.safeParse(page?.items).data
    if (page === null || items === undefined) throw unreadableError(path)
    limit = Math.max(1, Math.min(maxLimit, Math.floor((limit * PAGE_BYTES) / response.body.length)))
    yield items
    if (page.metadata.continue === '') return
    position = `&continue=${encodeURIComponent(page.metadata.continue)}`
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
