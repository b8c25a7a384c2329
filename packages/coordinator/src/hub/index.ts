export {
  makeCertificate,
  pinOf,
  type Certificate,
  type CertificateRequest,
} from '../system/tls-certificate.ts'
export { createHub, type Hub } from './hub.ts'
export { HTTP_SERVER_LIMITS, HUB_POLICY, MAX_HEADERS, type HubPolicy } from './policy.ts'
export type {
  DuplicateSession,
  HubEvents,
  MessageArrival,
  HubHandler,
  HubHandlers,
  HubMessages,
  HubOptions,
  HubSession,
  RejectedConnection,
} from './types.ts'
