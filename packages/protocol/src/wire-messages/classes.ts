import type { MessageClass } from '../wire/limits.ts'
import type { ToAgentName } from './to-agent.ts'
import type { ToCoordinatorName } from './to-coordinator.ts'

/** The class of each agent message that is not `control`. The class determines the size and rate limits. */
export const MESSAGE_CLASSES: Readonly<Partial<Record<ToCoordinatorName, MessageClass>>> = {
  inventory: 'inventory',
  'logs.chunk': 'log',
  'logs.found': 'log',
}

/**
 * Messages that request an inventory from an agent. Each one allows one extra inventory beyond the rate
 * limit.
 */
export const INVENTORY_REQUEST_MESSAGES: ReadonlySet<string> = new Set<ToAgentName>(['inventory.refresh'])
