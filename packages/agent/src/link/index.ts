export { DEFAULT_LINK_TIMEOUTS, connectToCoordinator } from './connect.ts'
export {
  LinkClosed,
  type AcceptedEnrolment,
  type Link,
  type DisconnectCause,
  type LinkCoordinator,
  type LinkKeys,
  type LinkMessage,
  type LinkMessageSchemas,
  type LinkOptions,
  type LinkReportSources,
  type LinkState,
  type LinkStore,
  type LinkTimeouts,
  type SendOptions,
  type TakeoverStore,
} from './types.ts'
