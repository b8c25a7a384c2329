import * as z from 'zod'
import { RELAY_TARGETS } from '../wire/relay.ts'
import { WATCHABLE } from '../wire/watchable.ts'
import { JsonSchema } from '../base/json.ts'
import { takeoverInfoSchema } from '../wire/takeover.ts'
import { AuditCheckpointSchema } from './audit-heads.ts'
import { LogSearchRequestSchema } from './component-logs.ts'
import { ProbeListenRequestSchema, PathProbeRequestSchema } from './network-paths.ts'
import { ProbeRequestSchema } from './probe.ts'

const base64url = z.string().regex(/^[A-Za-z0-9_-]*$/)

/** The maximum number of notification channels that hosts alert. The limit keeps the list within one frame. */
export const MAX_WATCHED_CHANNELS = 4

/** The body schema of each message from the coordinator to an agent. */
export const TO_AGENT_SCHEMAS = {
  /** A step for the host to run (an order): its exact bytes, and the coordinator's signature over them. */
  order: z.strictObject({ order: base64url.max(62_000), signature: base64url.length(86) }),
  /**
   * Tells the agent to report its facts now, and every `everyMs` for the next `forMs`. With `watch`, the
   * agent polls only the listed facts at that interval and reports only changes. A request with `watch`
   * replaces the previous request with `watch`, and likewise for requests without.
   */
  observe: z.strictObject({
    everyMs: z.int().min(250).max(60_000),
    forMs: z.int().min(0).max(3_600_000),
    watch: z.array(z.enum(WATCHABLE)).max(WATCHABLE.length).optional(),
  }),
  /** Tells the agent to run all health checks now. It replies with `facts`. */
  'check-health': z.strictObject({}),
  'inventory.refresh': z.strictObject({}),
  'logs.read': z.strictObject({
    id: z.string().max(64),
    unit: z.enum(['drover-agent', 'k3s', 'k3s-agent', 'kernel']),
    previous: z.literal(true).optional(),
    lines: z.int().min(1).max(1000),
  }),
  /** Tells the agent what to store for a recovery of the coordinator. */
  'takeover.keep': takeoverInfoSchema,
  probe: ProbeRequestSchema,
  'logs.search': LogSearchRequestSchema,
  'paths.listen': ProbeListenRequestSchema,
  'paths.probe': PathProbeRequestSchema,
  'audit.keep': AuditCheckpointSchema,
  'audit.read': z.strictObject({ id: z.string().max(64) }),
  'usage.read': z.strictObject({ id: z.string().max(64) }),
  /**
   * Tells a host to alert these channels unless it receives this message again within `afterMs`. An empty
   * `channels` list cancels the watch.
   */
  'coordinator.watch': z.lazy(() =>
    z.strictObject({
      url: z.string().max(256),
      afterMs: z.int().min(1).max(86_400_000),
      channels: z
        .array(z.strictObject({ name: z.string().max(64), sealed: base64url.max(12_000) }))
        .max(MAX_WATCHED_CHANNELS),
    }),
  ),
  /** The spec's exclusions, for a server. It also signals that the coordinator accepts any kind of problem. */
  'applications.watch': z.lazy(() => z.strictObject({ exclude: z.array(z.string().max(320)).max(100) })),
  /** Tells the agent to connect a target to the relay, with a single-use ticket. */
  'relay.open': z.lazy(() =>
    z.strictObject({ id: z.string().max(64), target: z.enum(RELAY_TARGETS), ticket: base64url.max(64) }),
  ),
  /** Asks a server about its cluster; see `INSPECTIONS`. */
  'cluster.inspect': z.lazy(() =>
    z.strictObject({
      id: z.string().max(64),
      topic: z.string().regex(/^[a-z][a-z-]{0,63}$/),
      params: JsonSchema,
    }),
  ),
} as const
export type ToAgentName = keyof typeof TO_AGENT_SCHEMAS
export type ToAgentBody<T extends ToAgentName> = z.infer<(typeof TO_AGENT_SCHEMAS)[T]>
