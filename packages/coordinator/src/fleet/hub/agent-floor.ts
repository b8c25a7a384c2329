// What a session may be sent. A Drover agent below the floor would misread or ignore parts of other messages.
import { CAPABILITY_FLOOR, isUpdateStep, readCapabilityLevel, type ToAgentName } from '@drover/protocol'
import type { HubSession } from './types.ts'

type Peer = Pick<HubSession, 'hello'>

/** `step` is the kind of an order, and undefined for any other message. */
export const mayReceive = ({ hello }: Peer, step?: string): boolean =>
  readCapabilityLevel(hello) >= CAPABILITY_FLOOR || isUpdateStep(step)

/** Whether a host is connected, and has listed this message type in its handshake. */
export const takesMessage = (session: Peer | undefined, t: ToAgentName): boolean =>
  session !== undefined && mayReceive(session) && session.hello.takes?.includes(t) === true
