// Reads lists in the resident process, which must stay small.
import { IGNORE_HEALTH_LABEL } from '@drover/protocol/health'
import * as z from 'zod'
import { tryParseJson } from '@drover/protocol'
import { type KubeTableRow, parseKubeTableRows, TABLE_ACCEPT_HEADER } from '../../core/kubernetes/table.ts'
import { apiError, getObject } from '../../host/read/kube-objects.ts'
import type { KubeApi } from '../kube-api.ts'
import { runMinorGc } from '../minor-gc.ts'

type Path = `/${string}`

export const MAX_BYTES = 8_388_608
/** A larger page doesn't fit into V8's young generation, and its garbage would stay resident. */
const PAGE = 'limit=10'
const NOT_IGNORED = `labelSelector=${encodeURIComponent(`${IGNORE_HEALTH_LABEL}!=true`)}`

const PageSchema = z.lazy(() =>
  z.object({
    metadata: z
      .object({ continue: z.string().default(''), resourceVersion: z.string().default('') })
      .prefault({}),
    items: z.array(z.unknown()),
  }),
)

/**
 * Reads only the cells that kubectl prints, of the objects that aren't exempt. Returns null if the API has no
 * table for the kind.
 */
export const readRows = async (api: KubeApi, path: Path): Promise<readonly KubeTableRow[] | null> => {
  const options = { accept: TABLE_ACCEPT_HEADER, maxBytes: MAX_BYTES }
  const response = await api.send(`${path}?includeObject=None&${NOT_IGNORED}`, options)
  if (response?.status === 404) return []
  if (response?.status !== 200) throw apiError(`GET ${path}`, response)
  return parseKubeTableRows(tryParseJson(response.body))
}

/** Visits all items of a path that has a query, and returns the list's version. A missing kind has none. */
export const visitItems = async (
  api: KubeApi,
  path: Path,
  visit: (item: unknown) => void,
): Promise<string> => {
  const get = (page: Path) => api.send(page, { maxBytes: MAX_BYTES }).finally(runMinorGc)
  for (let next = ''; ;) {
    const page = await getObject(get, `${path}&${PAGE}${next}`, PageSchema)
    if (page === null) return ''
    for (const item of page.items) visit(item)
    if (page.metadata.continue === '') return page.metadata.resourceVersion
    next = `&continue=${encodeURIComponent(page.metadata.continue)}`
  }
}

/**
 * Lists the objects that aren't exempt, and throws if one can't be read. The schema should reduce each to
 * what is needed, because all results are held at once.
 */
export const readItems = async <T>(api: KubeApi, path: Path, schema: z.ZodType<T>): Promise<readonly T[]> => {
  const items: T[] = []
  await visitItems(api, `${path}${path.includes('?') ? '&' : '?'}${NOT_IGNORED}`, (item) => {
    items.push(schema.parse(item))
  })
  return items
}
