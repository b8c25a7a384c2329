import type { MessageClass } from '../wire/limits.ts'
import type { ToAgent } from './to-agent.ts'
import type { ToCoordinator } from './to-coordinator.ts'

/** The class of each agent message that is not `control`. The class determines the size and rate limits. */
export const MESSAGE_CLASSES: Readonly<Partial<Record<ToCoordinator, MessageClass>>> = {
  inventory: 'inventory',
  'logs.chunk': 'log',
  'logs.found': 'log',
}

/**
 * Messages that request an inventory from an agent. Each one allows one extra inventory beyond the rate
 * limit.
 */
export const ASKS_FOR_INVENTORY: ReadonlySet<string> = new Set<ToAgent>(['inventory.refresh'])
