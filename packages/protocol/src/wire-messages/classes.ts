import type { MessageLimitCategory } from '../wire/limits.ts'
import type { ToAgentName } from './to-agent.ts'
import type { ToCoordinatorName } from './to-coordinator.ts'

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
