import { setTimeout as wait } from 'node:timers/promises'
import { TO_AGENT } from '@drover/protocol'
import { parseKeyText, parseToken, type Token, type VerifyKey, verifyKey } from '@drover/protocol/node'
import { type Accepted, connect, type Link, LinkClosed } from '../../packages/agent/src/link/index.ts'
import {
  factsOf,
  inventoryOf,
  nodesOf,
  type ScriptedHost,
  type ScriptedNodes,
} from '../../test/kit/coordinator/scripted-host.ts'
import type { Place } from './messages.ts'

const AT_ONCE = 50

type Known = { readonly place: Place; readonly coordinator: VerifyKey; readonly token: Token }
type Counts = { lost: number }

/** A simulated host, with the Nodes of its cluster if it belongs to one. */
export type Coming = { readonly host: ScriptedHost; readonly nodes?: ScriptedNodes }

const knownFrom = (place: Place): Known => {
  const key = parseKeyText(place.key)
  const coordinator = key === null ? null : verifyKey(key)
  const read = parseToken('join', place.token)
  if (coordinator === null || !read.ok)
    throw new Error('the coordinator of the bench gave no good key or token')
  return { place, coordinator, token: read.token }
}

/** Connects a host. Resolves once its session is open and it has sent its initial inventory and facts. */
const join = async (
  { host, nodes = {} }: Coming,
  { place, coordinator, token }: Known,
  counts: Counts,
): Promise<Link> => {
  const kept: { accepted: Accepted | null } = { accepted: null }
  const opened = Promise.withResolvers<null>()
  const link = connect({
    coordinator: { urls: [place.url], pin: place.pin, key: coordinator },
    keys: { node: host.keys.node, sealPub: host.keys.sealPub },
    store: {
      entry: async () =>
        kept.accepted === null
          ? { mode: 'enrol', token }
          : { mode: 'resume', enrolment: kept.accepted.enrolment },
      endpoints: async () => kept.accepted?.endpoints ?? [],
      accepted: async (accepted) => void (kept.accepted = accepted),
    },
    says: {
      hello: async () => host.keys.facts,
      heartbeat: () => ({
        t: 'heartbeat',
        body: { uptimeS: Math.floor(process.uptime()), wallTime: Date.now(), openOrders: 0 },
      }),
    },
    messages: TO_AGENT,
    onMessage: async () => undefined,
    onState: (state) => {
      if (state.kind === 'open') opened.resolve(null)
      if (state.kind === 'waiting') counts.lost += 1
    },
  })
  await opened.promise
  await link.send('inventory', { ageMs: { hardware: 0, network: 0, state: 0 }, sections: inventoryOf(host) })
  await tellFacts(link, { host, nodes })
  return link
}

const tellFacts = async (link: Link, { host, nodes = {} }: Coming): Promise<void> => {
  if (host.facts.k3s?.role === 'server') await link.send('nodes', nodesOf(nodes))
  await link.send('facts', factsOf(host))
}

export type Connected = Coming & { readonly link: Link }

/** Ignores a closed link. The host reports its facts again after it reconnects. */
const whileClosed = (error: unknown): void => {
  if (!(error instanceof LinkClosed)) throw error
}

/**
 * Makes each host report its facts every `everyMs`, spread evenly over that interval, until the signal
 * aborts.
 */
export const reportFacts = async (
  hosts: readonly Connected[],
  { everyMs, signal }: { readonly everyMs: number; readonly signal?: AbortSignal },
): Promise<void> => {
  const isOver = (): boolean => signal?.aborted === true
  while (!isOver())
    for (const host of hosts) {
      if (isOver()) return
      await tellFacts(host.link, host).catch(whileClosed)
      await wait(everyMs / hosts.length)
    }
}

/** Connects all hosts and enrols any that are new. `lost` counts the attempts that had to be retried. */
export const connectHosts = async (
  hosts: readonly Coming[],
  place: Place,
): Promise<{ readonly connected: readonly Connected[]; readonly lost: number }> => {
  const [known, counts] = [knownFrom(place), { lost: 0 }]
  const connected: Connected[] = []
  const waiting = [...hosts]
  const one = async (): Promise<void> => {
    for (let host = waiting.shift(); host !== undefined; host = waiting.shift())
      connected.push({ ...host, link: await join(host, known, counts) })
  }
  await Promise.all(Array.from({ length: AT_ONCE }, one))
  return { connected, lost: counts.lost }
}
