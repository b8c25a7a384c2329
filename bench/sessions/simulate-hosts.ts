// Simulated hosts, all in one process. Each has its own keys, and uses the Drover agent's real connection code
// with its heartbeats and backoff.
import crypto from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'
import { setTimeout as wait } from 'node:timers/promises'
import { TO_AGENT_SCHEMAS } from '@drover/protocol'
import type { AcceptMessage } from '@drover/protocol/wire'
import {
  type AcceptedEnrolment,
  connectToCoordinator,
  type Link,
  LinkClosed,
} from '../../packages/agent/src/link/index.ts'
import { parseCredentials } from './join-credentials.ts'
import type { CoordinatorEndpoint } from './messages.ts'
import type { HostReports } from './reports.ts'
import type { SeededHost } from './seed-fleet.ts'
import { startFactsReporter } from '../../packages/agent/src/resident/reporting/facts-reporter.ts'
import { startInventoryReporter } from '../../packages/agent/src/resident/reporting/inventory-reporter.ts'

/** The Drover agent's intervals. */
export const FACTS_EVERY_MS = 30_000
const INVENTORY_EVERY_MS = 600_000
const NEVER_MS = 3_600_000
const SILENT = { heartbeat: NEVER_MS, dead: NEVER_MS, retry: () => NEVER_MS }

export type SimulatedHosts = {
  /** How many sessions are open, and how many attempts or sessions have ended so far. */
  readonly counts: { open: number; lost: number }
  /** Makes one host send nothing after it has connected, as after a power cut, until `work` is done. */
  readonly withSilentHost: <T>(work: () => Promise<T>) => Promise<T>
  readonly stop: () => Promise<void>
}

/** As on a real host, the free disk space differs in each new inventory. */
const collectInventory = ({ inventory }: HostReports): HostReports['inventory'] => {
  const { state } = inventory
  if (state === undefined) return inventory
  const freeMb = state.data.freeMb + Math.floor(Math.random() * 1_000)
  return { ...inventory, state: { ...state, data: { ...state.data, freeMb } } }
}

/** A host reports its facts again after it reconnects, so a closed connection loses nothing. */
const ignoreLinkClosed = (error: unknown): void => {
  if (!(error instanceof LinkClosed)) throw error
}

type Reporters = { readonly resend: (digests: AcceptMessage['digests']) => void; readonly stop: () => void }

/** Runs the Drover agent's reporters on facts that never change. They collect the inventory at a random phase. */
const startReporters = (link: Link, reports: HostReports): Reporters => {
  const { facts } = reports.facts
  const { nodes } = reports
  const shared = { monotonic: () => performance.now(), onError: ignoreLinkClosed }
  const reporter = startFactsReporter({
    ...shared,
    read: async () => ({ facts, cluster: nodes && { ready: true, nodes: nodes.nodes } }),
    send: (body) => link.send('facts', body),
    sendNodes: (body) => link.send('nodes', body),
    link: () => link,
    onRead: () => undefined,
  })
  const inventory = startInventoryReporter({
    ...shared,
    collect: async () => ({ sections: collectInventory(reports), failed: {} }),
    send: (body) => link.send('inventory', body),
    everyMs: NEVER_MS,
  })
  const collect = (): void => {
    timer = setTimeout(collect, INVENTORY_EVERY_MS)
    inventory.collect([])
  }
  let timer = setTimeout(collect, Math.random() * INVENTORY_EVERY_MS)
  return {
    resend: (digests) => {
      reporter.resend(digests?.['facts'])
      inventory.resend(digests)
    },
    stop: () => {
      clearTimeout(timer)
      reporter.stop()
      inventory.stop()
    },
  }
}

/** One process can't keep up with the handshakes of thousands of machines, and would time out all of them. */
const MAX_HANDSHAKES = 100

/** Returns a function that waits until a handshake may begin, and resolves with the function that ends it. */
const createHandshakeQueue = (): (() => Promise<() => void>) => {
  const waiting: (() => void)[] = []
  let free = MAX_HANDSHAKES
  const release = (): void => (waiting.length > 0 ? waiting.shift()?.() : void (free += 1))
  return async () => {
    if (free > 0) free -= 1
    else await new Promise<void>((resolve) => void waiting.push(resolve))
    return release
  }
}

const beginHandshake = createHandshakeQueue()

const simulateHost = (
  { keys, reports }: SeededHost,
  options: Pick<Parameters<typeof connectToCoordinator>[0], 'coordinator' | 'times'>,
  counts: SimulatedHosts['counts'],
): (() => Promise<void>) => {
  let accepted: AcceptedEnrolment | null = null
  let isOpen: boolean = false
  let endHandshake: (() => void) | undefined
  const link: Link = connectToCoordinator({
    ...options,
    keys: { node: keys.node, sealPub: keys.sealPub },
    store: {
      entry: async () => ({ mode: 'resume', enrolment: accepted?.enrolment ?? null }),
      endpoints: async () => [],
      accepted: async (enrolment) => void (accepted = enrolment),
    },
    reports: {
      hello: async () => {
        endHandshake ??= await beginHandshake()
        return keys.facts
      },
      heartbeat: () => ({ t: 'heartbeat', body: { uptimeS: 1, wallTime: Date.now(), openOrders: 0 } }),
    },
    messages: TO_AGENT_SCHEMAS,
    onMessage: async () => undefined,
    onState: (state) => {
      endHandshake?.()
      endHandshake = undefined
      counts.open += Number(state.kind === 'open') - Number(isOpen)
      counts.lost += Number(state.kind === 'waiting')
      isOpen = state.kind === 'open'
      if (state.kind === 'open') reporters?.resend(state.digests)
    },
  })
  const reporters = options.times === SILENT ? null : startReporters(link, reports)
  return () => {
    reporters?.stop()
    return link.close()
  }
}

/** Verifying the coordinator's signatures would be this process's largest cost, and isn't what is measured. */
const skipSignatureChecks = (): (() => void) => {
  const { verify } = crypto
  const use = (replacement: unknown): void => {
    Object.assign(crypto, { verify: replacement })
    syncBuiltinESMExports()
  }
  use(() => true)
  return () => use(verify)
}

const MAX_CONNECTING = 30
const MAX_FIRST_CONNECTION_MS = 1_200_000

/** Connects the hosts a few at a time, and resolves once the last has started. They report until stopped. */
export const simulateHosts = async (
  hosts: readonly SeededHost[],
  endpoint: CoordinatorEndpoint,
  onThousand: (count: number) => void,
): Promise<SimulatedHosts> => {
  const coordinator = { urls: [endpoint.url], pin: endpoint.pin, key: parseCredentials(endpoint).coordinator }
  const counts = { open: 0, lost: 0 }
  const stops: (() => Promise<void>)[] = []
  const restore = skipSignatureChecks()
  const stop = async (): Promise<void> => {
    await Promise.all(stops.map((one) => one())).finally(restore)
  }
  const deadline = performance.now() + MAX_FIRST_CONNECTION_MS
  for (const host of hosts) {
    while (stops.length - counts.open > Math.min(stops.length / 2, MAX_CONNECTING)) {
      if (performance.now() > deadline) {
        const problem = `only ${String(counts.open)} hosts have connected: use a quieter machine, or fewer --hosts`
        await stop()
        throw new Error(problem)
      }
      await wait(5)
    }
    if (stops.length % 1_000 === 0) onThousand(stops.length)
    stops.push(simulateHost(host, { coordinator }, counts))
  }
  const restartFirst = async (more: { readonly times?: typeof SILENT }): Promise<void> => {
    await stops[0]?.()
    if (hosts[0] !== undefined) stops[0] = simulateHost(hosts[0], { coordinator, ...more }, counts)
    while (counts.open < hosts.length) await wait(50)
  }
  const withSilentHost: SimulatedHosts['withSilentHost'] = async (work) => {
    await restartFirst({ times: SILENT })
    const result = await work()
    await restartFirst({})
    return result
  }
  return { counts, withSilentHost, stop }
}
