import { setTimeout as wait } from 'node:timers/promises'
import { TO_AGENT_SCHEMAS } from '@drover/protocol'
import {
  parsePublicKey,
  parseToken,
  type TokenParts,
  type VerifyKey,
  toVerifyKey,
} from '@drover/protocol/node'
import {
  type AcceptedEnrolment,
  connectToCoordinator,
  type Link,
  LinkClosed,
} from '../../packages/agent/src/link/index.ts'
import {
  factsMessageOf,
  scriptedInventoryOf,
  buildNodeListMessage,
} from '../../test/kit/coordinator/scripted-host.ts'
import type { ScriptedHost, ScriptedNodes } from '../../test/kit/coordinator/scripted-host-types.ts'
import type { CoordinatorEndpoint } from './messages.ts'

const CONNECT_CONCURRENCY = 50

type JoinCredentials = {
  readonly place: CoordinatorEndpoint
  readonly coordinator: VerifyKey
  readonly token: TokenParts
}
type Counts = { lost: number }

/** A simulated host, with the Nodes of its cluster if it belongs to one. */
export type BenchHost = { readonly host: ScriptedHost; readonly nodes?: ScriptedNodes }

export const parseCredentials = (endpoint: CoordinatorEndpoint): JoinCredentials => {
  const key = parsePublicKey(endpoint.key)
  const coordinator = key === null ? null : toVerifyKey(key)
  const read = parseToken('join', endpoint.token)
  if (coordinator === null || !read.ok)
    throw new Error('the coordinator of the bench gave no good key or token')
  return { place: endpoint, coordinator, token: read.token }
}

/** Connects a host. Resolves once its session is open and it has sent its initial inventory and facts. */
const join = async (
  { host, nodes = {} }: BenchHost,
  { place: endpoint, coordinator, token }: JoinCredentials,
  counts: Counts,
): Promise<Link> => {
  const stored: { accepted: AcceptedEnrolment | null } = { accepted: null }
  const opened = Promise.withResolvers<null>()
  const link = connectToCoordinator({
    coordinator: { urls: [endpoint.url], pin: endpoint.pin, key: coordinator },
    keys: { node: host.keys.node, sealPub: host.keys.sealPub },
    store: {
      entry: async () =>
        stored.accepted === null
          ? { mode: 'enrol', token }
          : { mode: 'resume', enrolment: stored.accepted.enrolment },
      endpoints: async () => stored.accepted?.endpoints ?? [],
      accepted: async (accepted) => void (stored.accepted = accepted),
    },
    reports: {
      hello: async () => host.keys.facts,
      heartbeat: () => ({
        t: 'heartbeat',
        body: { uptimeS: Math.floor(process.uptime()), wallTime: Date.now(), openOrders: 0 },
      }),
    },
    messages: TO_AGENT_SCHEMAS,
    onMessage: async () => undefined,
    onState: (state) => {
      if (state.kind === 'open') opened.resolve(null)
      if (state.kind === 'waiting') counts.lost += 1
    },
  })
  await opened.promise
  await link.send('inventory', {
    ageMs: { hardware: 0, network: 0, state: 0 },
    sections: scriptedInventoryOf(host),
  })
  await sendFacts(link, { host, nodes })
  return link
}

const sendFacts = async (link: Link, { host, nodes = {} }: BenchHost): Promise<void> => {
  if (host.facts.k3s?.role === 'server') await link.send('nodes', buildNodeListMessage(nodes))
  await link.send('facts', factsMessageOf(host))
}

export type ConnectedHost = BenchHost & { readonly link: Link }

/**
 * Ignores the error from a closed connection to the coordinator. The host reports its facts again after it
 * reconnects.
 */
export const ignoreLinkClosed = (error: unknown): void => {
  if (!(error instanceof LinkClosed)) throw error
}

/**
 * Makes each host report its facts every `everyMs`, spread evenly over that interval, until the signal
 * aborts.
 */
export const reportFacts = async (
  hosts: readonly ConnectedHost[],
  { everyMs, signal }: { readonly everyMs: number; readonly signal?: AbortSignal },
): Promise<void> => {
  const isOver = (): boolean => signal?.aborted === true
  while (!isOver())
    for (const host of hosts) {
      if (isOver()) return
      await sendFacts(host.link, host).catch(ignoreLinkClosed)
      await wait(everyMs / hosts.length)
    }
}

/** Connects all hosts and enrols any that are new. `lost` counts the attempts that had to be retried. */
export const connectHosts = async (
  hosts: readonly BenchHost[],
  endpoint: CoordinatorEndpoint,
): Promise<{ readonly connected: readonly ConnectedHost[]; readonly lost: number }> => {
  const credentials = parseCredentials(endpoint)
  const counts = { lost: 0 }
  const connected: ConnectedHost[] = []
  const waiting = [...hosts]
  const worker = async (): Promise<void> => {
    for (let host = waiting.shift(); host !== undefined; host = waiting.shift())
      connected.push({ ...host, link: await join(host, credentials, counts) })
  }
  await Promise.all(Array.from({ length: CONNECT_CONCURRENCY }, worker))
  return { connected, lost: counts.lost }
}
