import { AGENT_CAPABILITY, encodeCapabilityLevel } from '@drover/protocol'
import type { HostAdmissionState } from '@drover/protocol/wire'
import { generateEncryptionKeyPair } from '@drover/protocol/node'
import { type Hub, type HubSession, mayReceive } from '../../../packages/coordinator/src/fleet/hub/index.ts'
import { DEFAULT_HELLO_FACTS } from '../wire/identity.ts'

/** One message that the coordinator sent to a host. */
export type SentMessage = { readonly t: string; readonly body: unknown }

/** A session hub without sockets. It records sent messages, and the test connects and disconnects hosts. */
export type StubHub = Hub & {
  readonly sent: Map<string, SentMessage[]>
  /** The close codes of each host's sessions. */
  readonly closed: Map<string, number[]>
  readonly connect: (
    nodeId: string,
    more?: {
      readonly state?: HostAdmissionState
      readonly bootId?: string
      readonly maxEpochSeen?: number
      readonly takes?: string[] | undefined
    },
  ) => HubSession
  readonly disconnect: (nodeId: string) => HubSession | null
}

/** Creates a stub hub with no sessions. */
export const createStubHub = (now: () => number): StubHub => {
  const sessions = new Map<string, HubSession>()
  const sent: StubHub['sent'] = new Map()
  const closed: StubHub['closed'] = new Map()
  const append = <T>(all: Map<string, T[]>, id: string, item: T): void =>
    void all.set(id, [...(all.get(id) ?? []), item])
  return {
    sent,
    closed,
    handleUpgrade: () => undefined,
    sessions: () => [...sessions.values()],
    session: (id) => sessions.get(id),
    close: (id, code) => {
      append(closed, id, code)
      return sessions.delete(id)
    },
    stop: () => sessions.clear(),
    connect: (
      nodeId,
      {
        state = 'active',
        bootId = DEFAULT_HELLO_FACTS.bootId,
        maxEpochSeen = 0,
        takes = [encodeCapabilityLevel(AGENT_CAPABILITY)],
      } = {},
    ) => {
      const session: HubSession = {
        nodeId,
        state,
        address: '127.0.0.1',
        sealPub: generateEncryptionKeyPair().publicKey,
        hello: {
          ...DEFAULT_HELLO_FACTS,
          bootId,
          maxEpochSeen,
          takes,
          versions: [1],
          minVersion: 1,
          coordinatorPinned: '',
          tlsPin: '',
          enrolment: null,
          wallTime: now(),
        },
        droppedLogs: () => 0,
        idleMs: () => 0,
        send: async (t, body, options) => {
          if (!mayReceive(session, options?.step)) throw new Error('the Drover agent is too old')
          if (sessions.get(nodeId) !== session) throw new Error('session is closed')
          append(sent, nodeId, { t, body })
          return Promise.resolve()
        },
        close: () => void sessions.delete(nodeId),
      }
      sessions.set(nodeId, session)
      return session
    },
    disconnect: (nodeId) => {
      const session = sessions.get(nodeId) ?? null
      sessions.delete(nodeId)
      return session
    },
  }
}
