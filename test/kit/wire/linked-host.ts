import * as z from 'zod'
import type { HandshakeCredentials, TokenParts, VerifyKey } from '@drover/protocol/node'
import {
  connectToCoordinator,
  type AcceptedEnrolment,
  type Link,
  type LinkState,
  type LinkTimeouts,
} from '../../../packages/agent/src/link/index.ts'
import type { CoordinatorIdentityStore } from '../../../packages/agent/src/resident/state/coordinator-identity.ts'
import { createTestHost, type TestHost } from './identity.ts'

/** The in-memory replacement for a real host's enrolment files. */
export type InMemoryEnrolmentStore = {
  token: TokenParts | null
  accepted: AcceptedEnrolment | null
  writes: number
  isFull?: boolean
}

/** The message schemas that a test host accepts. */
export const HOST_MESSAGES = { ping: z.strictObject({ n: z.int() }) } as const

/** A test host that is connected through the real agent link, with the states and messages that it recorded. */
export type ConnectedTestHost = {
  host: TestHost
  link: Link
  store: InMemoryEnrolmentStore
  states: LinkState[]
  messages: { t: string; body: unknown; id: string }[]
  /** The host awaits this before it acknowledges a message. */
  gate: { wait: () => Promise<void> }
}

/** Where and how a test host connects. Reuse `store` to simulate a host that reconnects. */
export type TestHostConnectOptions = {
  urls: readonly string[]
  pin: string
  coordinatorKey: VerifyKey
  token?: TokenParts
  host?: TestHost
  store?: InMemoryEnrolmentStore
  times?: Partial<LinkTimeouts>
  /** Lets the host follow the coordinator's key rotations. */
  followed?: CoordinatorIdentityStore
}

export const connectTestHost = (options: TestHostConnectOptions): ConnectedTestHost => {
  const host = options.host ?? createTestHost()
  const store = options.store ?? { token: options.token ?? null, accepted: null, writes: 0 }
  const states: LinkState[] = []
  const messages: ConnectedTestHost['messages'] = []
  const gate = { wait: async (): Promise<void> => Promise.resolve() }
  let beats = 0
  const link = connectToCoordinator({
    coordinator: {
      urls: options.urls,
      get pin() {
        return options.followed?.current().pin ?? options.pin
      },
      get key() {
        return options.followed?.current().key ?? options.coordinatorKey
      },
      ...(options.followed === undefined ? {} : { applySuccession: options.followed.applySuccession }),
    },
    keys: { node: host.node, sealPub: host.sealPub },
    store: {
      entry: async () => Promise.resolve(entryOf(store)),
      endpoints: async () => Promise.resolve(store.accepted?.endpoints ?? []),
      accepted: async (accepted) => {
        if (store.isFull === true) throw new Error('no space left')
        store.accepted = accepted
        store.writes += 1
        return Promise.resolve()
      },
    },
    reports: {
      hello: async () => Promise.resolve(host.facts),
      heartbeat: () => ({ t: 'heartbeat', body: { n: (beats += 1) } }),
    },
    messages: HOST_MESSAGES,
    onMessage: async ({ t, body, id }) => {
      messages.push({ t, body, id })
      await gate.wait()
    },
    onState: (state) => states.push(state),
    times: { retry: () => 20, ...options.times },
  })
  return { host, link, store, states, messages, gate }
}

const entryOf = (store: InMemoryEnrolmentStore): HandshakeCredentials | null => {
  if (store.accepted !== null) return { mode: 'resume', enrolment: store.accepted.enrolment }
  return store.token === null ? null : { mode: 'enrol', token: store.token }
}
