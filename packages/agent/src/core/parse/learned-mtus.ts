import * as z from 'zod'
import { jsonAs } from './json-as.ts'

const CacheSchema = z.lazy(() =>
  z.array(z.object({ dst: z.string(), metrics: z.array(z.object({ mtu: z.int().optional() })).optional() })),
)

/** The addresses in `ip -j route show cache` for which a router has named an MTU, each with that. */
export const parseLearnedMtus = (text: string): readonly (readonly [ip: string, mtu: number])[] =>
  (jsonAs(CacheSchema, text) ?? []).flatMap(({ dst, metrics = [] }) =>
    metrics.flatMap(({ mtu }) => (mtu === undefined ? [] : [[dst, mtu] as const])),
  )
