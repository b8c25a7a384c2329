import * as z from 'zod'
import { parseJsonAs } from '../json.ts'

const CacheSchema = z.lazy(() =>
  z.array(z.object({ dst: z.string(), metrics: z.array(z.object({ mtu: z.int().optional() })).optional() })),
)

/** Parses the destinations with a learned path MTU from `ip -j route show cache` output. */
export const parseCachedPathMtus = (text: string): readonly (readonly [ip: string, mtu: number])[] =>
  (parseJsonAs(CacheSchema, text) ?? []).flatMap(({ dst, metrics = [] }) =>
    metrics.flatMap(({ mtu }) => (mtu === undefined ? [] : [[dst, mtu] as const])),
  )
