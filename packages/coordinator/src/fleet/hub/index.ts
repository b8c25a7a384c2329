export { createHub, type Hub } from './hub.ts'
export { HTTP_SERVER_LIMITS, DEFAULT_HUB_LIMITS, MAX_HEADERS, type HubLimits } from './policy.ts'
export type {
  DuplicateSession,
  HubDecoder,
  HubEvents,
  MessageArrival,
  HubHandler,
  HubHandlers,
  HubMessageSchemas,
  HubOptions,
  HubSession,
  RejectedConnection,
} from './types.ts'
export { mayReceive, takesMessage } from './agent-floor.ts'
