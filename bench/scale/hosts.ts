// A coordinator with clusters of scripted hosts, which report as long-running ones do and answer at once.
import { type HostId, type Json, type ToAgentBody, type ToAgentName } from '@drover/protocol'
import { outsideLock } from '../../packages/coordinator/src/system/lock.ts'
import { startTestCoordinator, type TestCoordinator } from '../../test/kit/coordinator/coordinator.ts'
import { createTestClock } from '../../test/kit/coordinator/clock.ts'
import { enableInspections } from '../../test/kit/coordinator/inspecting-host.ts'
import {
  buildNodeListMessage,
  factsMessageOf,
  scriptedInventoryOf,
} from '../../test/kit/coordinator/scripted-host.ts'
import { enableUsageReports } from '../../test/kit/coordinator/usage-host.ts'
import { type ClusterShape, fleetSpecOf, makeFleet } from '../../test/kit/history/fleet.ts'
import { completeReports, type HostReports } from '../sessions/reports.ts'
import type { Site } from './measure.ts'

type Host = { readonly id: HostId; readonly reports: HostReports }

/** A stopped coordinator's data directory, with its hosts and the spec of its first cluster. */
type Fleet = {
  readonly root: string
  readonly now: number
  readonly spec: string
  readonly hosts: readonly Host[]
}

const ARRIVAL = { id: 'message', waitedMs: 0 } as const
const USAGE = { cpuPercent: 9, memoryUsedMb: 1_200, memoryMb: 8_192, diskUsedMb: 11_200, diskMb: 51_200 }
/** A coordinator waits this long for its hosts after a start. */
const RECONNECT_MS = 200_000

/** Brings the clusters up with the real planner, so that each has its plan, run and events. */
export const createFleet = async (count: number, shape: ClusterShape): Promise<Fleet> => {
  const coordinator = await startTestCoordinator()
  const clusters = await makeFleet(coordinator, count, shape)
  const now = coordinator.clock.now()
  await coordinator.stop()
  const hosts = clusters.flatMap(({ name: cluster, hosts: own, nodes }) => {
    const members = own.map((host, at) => ({
      ...host,
      role: at < shape.servers ? ('server' as const) : ('agent' as const),
    }))
    return members.map((host) => {
      const reports = {
        facts: factsMessageOf(host),
        nodes: host.role === 'server' ? buildNodeListMessage(nodes) : null,
        inventory: scriptedInventoryOf(host),
      }
      return { id: host.id, reports: completeReports(reports, { cluster, host, members, now }) }
    })
  })
  return { root: coordinator.root, now, hosts, spec: clusters.slice(0, 1).map(fleetSpecOf).join('') }
}

/** Each Node has a workload and a volume, as far as they fit into a report. */
const inspect = ({ nodes }: HostReports, topic: string): Json | Error => {
  const names = nodes?.nodes.slice(0, 200).map(({ name }) => name) ?? []
  const moves = { service: null, readyElsewhere: 0, outcome: 'moves', evictionSeconds: 30 }
  const isReady = { state: '1/1 ready', isComplete: true, isExempt: false }
  const reports: Record<string, Json> = {
    'host-loss': {
      notReady: [],
      workloads: names.map((node) => ({ ...moves, node, name: `Deployment shop/${node}` })),
      volumes: names.map((node) => ({ node, name: `shop/${node}`, kind: 'local' })),
      omitted: { workloads: 0, volumes: 0 },
    },
    workloads: {
      items: names.map((name) => ({ ...isReady, kind: 'Deployment', namespace: 'shop', name })),
      omitted: 0,
    },
    claims: { claims: [], hasMore: false, hasStopped: false },
  }
  return reports[topic] ?? new Error('not simulated')
}

const connect = async (coordinator: TestCoordinator, { id, reports }: Host): Promise<void> => {
  const { hub, handlers, events } = coordinator
  const session = hub.connect(id)
  const sendFacts = async (): Promise<void> => {
    if (reports.nodes !== null) await handlers.nodes(session, reports.nodes, ARRIVAL)
    await handlers.facts(session, { ...reports.facts, checkedNow: true }, ARRIVAL)
  }
  const ageMs = { hardware: 0, network: 0, state: 0 }
  const sendInventory = () => handlers.inventory(session, { ageMs, sections: reports.inventory }, ARRIVAL)
  const answers: Partial<Record<ToAgentName, (body: never) => unknown>> = {
    observe: sendFacts,
    'check-health': sendFacts,
    'inventory.refresh': sendInventory,
    probe: ({ id: probe, targets }: ToAgentBody<'probe'>) => {
      const results = targets.map((target) => ({ ...target, outcome: 'refused' as const, connectUs: 400 }))
      return handlers.probed(session, { id: probe, results }, ARRIVAL)
    },
  }
  const send = async (t: ToAgentName, body: never): Promise<void> =>
    void outsideLock(() => setImmediate(() => answers[t]?.(body)))
  Object.assign(session, { send })
  enableInspections(coordinator, id, (topic) => inspect(reports, topic))
  enableUsageReports(coordinator, id, () => USAGE)
  events.onOpen?.(session)
  await coordinator.context.withLock(() => Promise.resolve())
  await sendInventory()
  await sendFacts()
}

export const openFleet = async ({ root, now, spec, hosts }: Fleet): Promise<Site> => {
  const coordinator = await startTestCoordinator({ root, clock: createTestClock(now) })
  const { clock, handlers, hub, context } = coordinator
  Object.assign(context, { dial: async () => ({ outcome: 'refused', connectUs: 400 }) })
  clock.advance(RECONNECT_MS)
  for (const host of hosts) await connect(coordinator, host)
  await coordinator.plan()
  return {
    coordinator,
    token: await coordinator.token('admin'),
    cluster: 'site-0',
    host: 'host-1',
    spec,
    pass: async (ms) => {
      clock.advance(ms)
      const heartbeat = { uptimeS: 1, wallTime: clock.now(), openOrders: 0, factsAgeMs: 0 }
      for (const session of hub.sessions()) await handlers.heartbeat(session, heartbeat, ARRIVAL)
    },
    [Symbol.asyncDispose]: coordinator.remove,
  }
}
