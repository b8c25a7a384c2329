// Reads lists in the resident process, which must stay small. An object with the exempting label is left out.
import { IGNORE_HEALTH_LABEL } from '@drover/protocol/health'
import type * as z from 'zod'
import { tryParseJson } from '@drover/protocol'
import { type KubeTableRow, parseKubeTableRows, TABLE_ACCEPT_HEADER } from '../../core/kubernetes/table.ts'
import { apiError, getList } from '../../host/read/kube-objects.ts'
import type { KubeApi } from '../kube-api.ts'
import { runMinorGc } from '../minor-gc.ts'

type Path = `/${string}`

const MAX_BYTES = 8_388_608
/** A larger page doesn't fit into V8's young generation, and its garbage would stay resident. */
const PAGE = 'limit=10'
const NOT_IGNORED = `labelSelector=${encodeURIComponent(`${IGNORE_HEALTH_LABEL}!=true`)}`

/** Reads only the cells that kubectl prints. Returns null if the API has no table for the kind. */
export const readRows = async (api: KubeApi, path: Path): Promise<readonly KubeTableRow[] | null> => {
  const options = { accept: TABLE_ACCEPT_HEADER, maxBytes: MAX_BYTES }
  const response = await api.send(`${path}?includeObject=None&${NOT_IGNORED}`, options)
  if (response?.status === 404) return []
  if (response?.status !== 200) throw apiError(`GET ${path}`, response)
  return parseKubeTableRows(tryParseJson(response.body))
}

/** The schema should reduce each object to what is needed, because all results are held at once. */
export const readItems = async <T>(api: KubeApi, path: Path, schema: z.ZodType<T>): Promise<readonly T[]> => {
  const get = (page: Path) => api.send(page, { maxBytes: MAX_BYTES }).finally(runMinorGc)
  const query: Path = `${path}${path.includes('?') ? '&' : '?'}${NOT_IGNORED}&${PAGE}`
  return (await getList(get, query, schema.nullable().catch(null)))?.filter((item) => item !== null) ?? []
}
