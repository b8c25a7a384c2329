import { CLOSE_CODES } from '@drover/protocol/wire'
import { rateLimitKeyOfIp } from './address-key.ts'
import type { HandshakeLimiter } from './admission.ts'
import type { OpenSession } from './session.ts'
import type { HubEvents } from './types.ts'

/** Tracks the open sessions, one per host. */
export type SessionRegistry = {
  /** Adds an authenticated session. An older session of the same host is closed with 4409. */
  add: (open: OpenSession) => void
  /** Removes a session whose socket has closed. Does nothing if it was never added. */
  remove: (open: OpenSession, code: number) => void
  get: (nodeId: string) => OpenSession | undefined
  all: () => OpenSession[]
  size: () => number
}

export const createSessionRegistry = (events: HubEvents, admission: HandshakeLimiter): SessionRegistry => {
  const byNode = new Map<string, OpenSession>()
  const added = new Set<OpenSession>()
  return {
    add: (open) => {
      const { session } = open
      const older = byNode.get(session.nodeId)
      byNode.set(session.nodeId, open)
      added.add(open)
      admission.noteSession(rateLimitKeyOfIp(session.address), 1)
      admission.refundSignature(rateLimitKeyOfIp(session.address), session.nodeId)
      if (older !== undefined) {
        events.onDuplicate?.({ older: older.session, newer: session })
        older.session.close(CLOSE_CODES.superseded)
      }
      events.onOpen?.(session)
    },
    remove: (open, code) => {
      if (!added.delete(open)) return
      const { session } = open
      if (byNode.get(session.nodeId) === open) byNode.delete(session.nodeId)
      admission.noteSession(rateLimitKeyOfIp(session.address), -1)
      events.onClose?.(session, code)
    },
    get: (nodeId) => byNode.get(nodeId),
    all: () => [...byNode.values()],
    size: () => byNode.size,
  }
}
