import * as z from 'zod'
import { INVENTORY_SECTIONS, InventorySchema } from '../inventory/index.ts'
import { AuditCheckpointsSchema } from './audit-heads.ts'
import { LogSearchResultSchema } from './component-logs.ts'
import { HostFactsMessageSchema } from './facts.ts'
import { NodeListReportSchema } from './nodes.ts'
import { OrderReportSchema } from './order-report.ts'
import { ProbeListenersSchema, PathProbeResultsSchema } from './network-paths.ts'
import { ProbeReportSchema } from './probe.ts'
import { ResourceUsageSchema } from './usage.ts'

const ages = Object.fromEntries(
  Object.keys(INVENTORY_SECTIONS).map((name) => [name, z.int().min(0).optional()]),
)

/** The body schema of each message from an agent to the coordinator. */
export const TO_COORDINATOR_SCHEMAS = {
  heartbeat: z.strictObject({ uptimeS: z.int().min(0), wallTime: z.int(), openOrders: z.int().min(0) }),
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
} as const
export type ToCoordinatorName = keyof typeof TO_COORDINATOR_SCHEMAS
export type ToCoordinatorBody<T extends ToCoordinatorName> = z.infer<(typeof TO_COORDINATOR_SCHEMAS)[T]>
