/** What a stream can reach. The host maps each name to a port on its loopback interface. */
export const RELAY_TARGETS = ['api', 'ssh'] as const
export type RelayTarget = (typeof RELAY_TARGETS)[number]

/** Both ends of a stream open a WebSocket here, with their ticket as the bearer token. */
export const RELAY_WEBSOCKET_PATH = '/relay'
