import * as z from 'zod'
import { ClusterNameSchema, TimeSchema } from '../ids.ts'
import { FindingResponseSchema } from './plan.ts'

const FlowSchema = z.strictObject({
  sent: z.int(),
  lost: z.int(),
  mtu: z.int().describe('of the interface that the datagrams left by'),
  pathMtu: z.int().describe('the largest packet that arrived unfragmented; 0: none did'),
})

const PathSchema = z.strictObject({
  from: z.string(),
  to: z.string(),
  secondFamily: z
    .enum(['IPv4', 'IPv6'])
    .exactOptional()
    .describe("set on the additional path that is probed in a dual-stack cluster's second IP family"),
  ports: z.array(
    z.strictObject({
      proto: z.enum(['tcp', 'udp']),
      port: z.int(),
      for: z.string(),
      state: z
        .enum(['open', 'reached', 'closed', 'silent'])
        .describe(
          'reached: the host answered, and nothing listens there; closed: something rejects it; silent: something drops it',
        ),
    }),
  ),
  rttUs: z.int().nullable().describe('the shortest round trip in microseconds'),
  underlay: FlowSchema.nullable().describe(
    "between the node addresses; null once k3s has the overlay's port",
  ),
  overlay: FlowSchema.nullable().describe('through the pod network; null until k3s runs on both'),
  pod: z.boolean().nullable().describe('whether a full-size packet reached a pod there; null: it has none'),
})

/** The results of a cluster's hosts probing each other. */
export const NetworkCheckSchema = z
  .strictObject({
    cluster: ClusterNameSchema,
    at: TimeSchema,
    hosts: z.array(z.string()).describe('the hosts that took part, servers first'),
    sampled: z.boolean().describe('only some paths were probed, because there are too many hosts'),
    paths: z.array(PathSchema),
    findings: z.array(FindingResponseSchema),
  })
  .meta({ id: 'NetworkCheck' })
export type NetworkCheck = z.infer<typeof NetworkCheckSchema>
/** The measured network path from one host to another. */
export type NetworkPath = NetworkCheck['paths'][number]
