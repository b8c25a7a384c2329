export { connectToCoordinator } from './connect.ts'
export {
  LinkClosed,
  type AcceptedEnrolment,
  type Link,
  type DisconnectCause,
  type LinkOptions,
  type LinkState,
  type LinkStore,
  type LinkTimeouts,
  type TakeoverStore,
} from './types.ts'
