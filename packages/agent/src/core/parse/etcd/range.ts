import * as z from 'zod'
import { EtcdIdSchema, EtcdNumberSchema } from './gateway.ts'
import { parseJsonAs } from '../json.ts'

/** etcd's range response. Fields have defaults, because etcd's gRPC gateway omits zero and empty values. */
const RangeSchema = z.lazy(() =>
  z.object({
    count: EtcdNumberSchema,
    kvs: z.array(z.object({ create_revision: EtcdIdSchema.transform(Number).pipe(z.int()) })).default([]),
  }),
)

/**
 * The number of keys in an etcd range, and the create revision of the first key returned (null if none was
 * returned).
 */
export type EtcdRange = { readonly count: number; readonly createRevision: number | null }

/** Parses a /v3/kv/range response. Returns null if it is invalid. */
export const parseEtcdRange = (text: string): EtcdRange | null => {
  const read = parseJsonAs(RangeSchema, text)
  return read === null ? null : { count: read.count, createRevision: read.kvs[0]?.create_revision ?? null }
}
