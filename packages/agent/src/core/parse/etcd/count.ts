import * as z from 'zod'
import { EtcdNumberSchema } from './gateway.ts'
import { parseJsonAs } from '../json.ts'

/** The number of keys in etcd at a given revision. */
export type EtcdCount = { readonly count: number; readonly revision: number }

/**
 * The response to an etcd key count request. `count` defaults to 0, because etcd's gRPC gateway omits zero
 * values.
 */
const CountSchema = z.lazy(() =>
  z.object({ header: z.object({ revision: EtcdNumberSchema }), count: EtcdNumberSchema }),
)

/** Parses the response to a count-only /v3/kv/range request. Returns null if it is invalid. */
export const parseEtcdCount = (text: string): EtcdCount | null => {
  const read = parseJsonAs(CountSchema, text)
  return read === null ? null : { count: read.count, revision: read.header.revision }
}
