import * as z from 'zod'
import { HostIdSchema } from '../base/ids.ts'

/** The maximum number of peers that one host probes, and of ports per peer. */
export const PATH_PROBE_LIMITS = { peers: 100, ports: 8 } as const

const address = () => z.union([z.ipv4(), z.ipv6()])
const id = () => z.string().min(1).max(64)
const port = () => ({ proto: z.enum(['tcp', 'udp']), port: z.int().min(1).max(65_535) })
const ports = () => z.array(z.strictObject(port())).max(PATH_PROBE_LIMITS.ports)
const mtu = () => z.int().min(0).max(65_536)
const echo = () => z.strictObject({ ip: address(), port: port().port })

/**
 * Tells a host to answer network probes that carry this key. It listens in the pod network, and also on the
 * given ports if k3s has never run on the host.
 */
export const ProbeListenRequestSchema = z.lazy(() =>
  z.strictObject({
    id: id(),
    key: z.uuid(),
    ip: address(),
    ports: ports(),
    pods: z.union([z.cidrv4(), z.cidrv6()]),
    forMs: z.int().min(0).max(60_000).describe('0: tell what answers now, then stop'),
  }),
)

/** A host's report of the ports and addresses on which it responds to probes. */
export const ProbeListenersSchema = z.lazy(() =>
  z.strictObject({
    re: id(),
    ports: ports().describe('of those asked for: the responder has them, or another program accepts there'),
    hasTunnel: z.boolean().describe("flannel's own interface is there"),
    overlay: echo().nullable().describe('the responder in the pod network; null: no address there'),
    pod: address().nullable().describe('a pod that runs on the host'),
  }),
)

/** Tells a host to probe the network paths from one of its addresses to other hosts. */
export const PathProbeRequestSchema = z.lazy(() =>
  z.strictObject({
    id: id(),
    key: z.uuid(),
    from: address(),
    fromOverlay: address().nullable(),
    withinMs: z.int().min(0).max(60_000).describe('no other path is begun after so long'),
    to: z
      .array(
        z.strictObject({
          host: HostIdSchema,
          ip: address(),
          ports: ports(),
          overlay: echo().nullable(),
          pod: address().nullable(),
        }),
      )
      .max(PATH_PROBE_LIMITS.peers),
  }),
)

const flow = () =>
  z.strictObject({
    sent: z.int().min(0),
    lost: z.int().min(0),
    mtu: mtu().describe('of the interface that it left by'),
    pathMtu: mtu().describe('the largest packet that got through in one piece; 0: none did'),
  })

/** The probe results for each network path. */
export const PathProbeResultsSchema = z.lazy(() =>
  z.strictObject({
    re: id(),
    paths: z
      .array(
        z.strictObject({
          host: HostIdSchema,
          ports: z
            .array(z.enum(['open', 'refused', 'timeout', 'unreachable']))
            .max(PATH_PROBE_LIMITS.ports)
            .describe('in the order in which they were asked for'),
          rttUs: z.int().min(0).nullable(),
          underlay: flow().nullable().describe('datagrams between the node addresses'),
          overlay: flow().nullable().describe('datagrams in the pod network'),
          pod: z.boolean().nullable().describe('whether the largest of those reached the pod'),
        }),
      )
      .max(PATH_PROBE_LIMITS.peers),
  }),
)
