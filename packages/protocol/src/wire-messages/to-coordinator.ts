import * as z from 'zod'
import { JsonSchema } from '../base/json.ts'
import { INVENTORY_SECTIONS, InventorySchema } from '../inventory/index.ts'
import { AuditCheckpointsSchema } from './audit-heads.ts'
import { LogSearchResultSchema } from './component-logs.ts'
import { NodeListReportSchema } from './nodes.ts'
import { OrderReportSchema } from './order-report.ts'
import { PathProbeResultsSchema, ProbeListenersSchema } from './network-paths.ts'
import { ProbeReportSchema } from './probe.ts'
import { reportedFactSchemas } from '../facts/index.ts'
import type { MessageLimitCategory } from '../wire/limits.ts'
import type { ToAgentName } from './to-agent.ts'

/** A host's use of CPU, memory and disk. */
export const ResourceUsageSchema = z.lazy(() =>
  z.strictObject({
    cpuPercent: z.int().min(0).max(100).describe('of all CPUs together'),
    memoryUsedMb: z.int().min(0).describe('without caches that the kernel can reclaim'),
    memoryMb: z.int().min(0),
    diskUsedMb: z.int().min(0).describe("on the file system of k3s's data, including reserved blocks"),
    diskMb: z.int().min(0),
  }),
)
export type ResourceUsage = z.infer<typeof ResourceUsageSchema>

/** An agent's report of the host facts that the planner uses. All values were read `ageMs` ago. */
export const HostFactsMessageSchema = z.strictObject({
  ageMs: z.int().min(0),
  facts: z.strictObject(reportedFactSchemas()),
  /** Sent only by servers: the cluster status from the local API server, or null if it doesn't respond. */
  cluster: z
    .strictObject({
      ready: z.boolean().describe('/readyz answered ok'),
      nodes: z
        .int()
        .min(1)
        .nullable()
        .describe('the reading that holds: its parts came before, in messages `nodes` of the same session'),
    })
    .nullable(),
  /** Set on the report that answers `check-health`. */
  checkedNow: z.literal(true).optional(),
})
export type HostFactsMessage = z.infer<typeof HostFactsMessageSchema>

const ages = Object.fromEntries(
  Object.keys(INVENTORY_SECTIONS).map((name) => [name, z.int().min(0).optional()]),
)

/** The body schema of each message from an agent to the coordinator. */
export const TO_COORDINATOR_SCHEMAS = {
  heartbeat: z.strictObject({
    uptimeS: z.int().min(0),
    wallTime: z.int(),
    openOrders: z.int().min(0),
    /**
     * Set if the agent has read its facts and Nodes again, and they equal the last ones reported in this
     * session. The value is the age of that reading.
     */
    factsAgeMs: z.int().min(0).exactOptional(),
  }),
  facts: HostFactsMessageSchema,
  nodes: NodeListReportSchema,
  inventory: z.strictObject({ ageMs: z.strictObject(ages), sections: InventorySchema }),
  report: OrderReportSchema,
  'logs.chunk': z.strictObject({
    re: z.string().max(64),
    lines: z.array(z.string().max(4096)).max(1000),
    end: z.boolean(),
  }),
  probed: ProbeReportSchema,
  'logs.found': LogSearchResultSchema,
  'paths.listening': ProbeListenersSchema,
  'paths.probed': PathProbeResultsSchema,
  'audit.heads': z.strictObject({ re: z.string().max(64), heads: AuditCheckpointsSchema }),
  'usage.report': z.lazy(() =>
    z.strictObject({ re: z.string().max(64), usage: ResourceUsageSchema.nullable() }),
  ),
  /** `denied`: by the host's policy. `closed`: the target accepts no connection. */
  'relay.opened': z.lazy(() =>
    z.strictObject({
      re: z.string().max(64),
      failure: z
        .strictObject({ kind: z.enum(['denied', 'closed', 'failed']), message: z.string().max(400) })
        .nullable(),
    }),
  ),
  /** The report is null if there is an error. */
  'cluster.inspected': z.lazy(() =>
    z.strictObject({ re: z.string().max(64), report: JsonSchema, error: z.string().max(400).nullable() }),
  ),
} as const
export type ToCoordinatorName = keyof typeof TO_COORDINATOR_SCHEMAS
export type ToCoordinatorBody<T extends ToCoordinatorName> = z.infer<(typeof TO_COORDINATOR_SCHEMAS)[T]>

/**
 * The category that determines the size and rate limits of each message from an agent. Messages that aren't
 * listed are `control`.
 */
export const MESSAGE_LIMIT_CATEGORIES: Readonly<Partial<Record<ToCoordinatorName, MessageLimitCategory>>> = {
  inventory: 'inventory',
  'logs.chunk': 'log',
  'logs.found': 'log',
}

/**
 * Messages that request an inventory from an agent. Each one allows one extra inventory beyond the rate
 * limit.
 */
export const INVENTORY_REQUEST_MESSAGES: ReadonlySet<string> = new Set<ToAgentName>(['inventory.refresh'])
