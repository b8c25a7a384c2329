import type { TestCoordinator } from './coordinator.ts'
import { connectHost, enrolHost, makeScriptedHost, processOrders } from './scripted-host.ts'
import type { ScriptedHost, ScriptedNodes } from './scripted-host-types.ts'

/** The YAML spec of a cluster with one server and one agent, with scheduled snapshots turned off. */
export const SMALL_SPEC = `cluster: home
k3s: { version: v1.36.2+k3s1, origin: file, sha256: { amd64: ${'a'.repeat(64)} } }
servers: { select: { role: server } }
agents: { select: { role: worker } }
network: { node: 10.0.0.0/24 }
snapshots: false
`

/** Two or more enrolled scripted hosts, and the Nodes of their cluster. */
export type ScriptedFleet = {
  readonly hosts: readonly [ScriptedHost, ScriptedHost, ...ScriptedHost[]]
  readonly nodes: ScriptedNodes
}

/** Enrols two hosts, one labelled as a server and one as a worker. */
export const enrolServerAndWorker = async (coordinator: TestCoordinator): Promise<ScriptedFleet> => {
  const server = makeScriptedHost({ name: 'node-1', ip: '10.0.0.11', labels: { role: 'server' } })
  const worker = makeScriptedHost({ name: 'node-2', ip: '10.0.0.12', labels: { role: 'worker' } })
  await enrolHost(coordinator, server)
  await enrolHost(coordinator, worker)
  return { hosts: [server, worker], nodes: {} }
}

/** The YAML spec of a cluster with three servers and one agent. */
export const LARGE_SPEC = SMALL_SPEC.replace(
  '{ select: { role: server } }',
  '{ names: [node-1, node-3, node-4] }',
)

/** Enrols three hosts labelled as servers and one labelled as a worker. */
export const enrolThreeServersAndWorker = async (coordinator: TestCoordinator): Promise<ScriptedFleet> => {
  const { hosts, nodes } = await enrolServerAndWorker(coordinator)
  const more = [3, 4].map((number) =>
    makeScriptedHost({
      name: `node-${String(number)}`,
      ip: `10.0.0.1${String(number)}`,
      labels: { role: 'server' },
    }),
  )
  for (const host of more) await enrolHost(coordinator, host)
  return { hosts: [...hosts, ...more], nodes }
}

/** Connects all the fake hosts, as happens after a coordinator restart. */
export const connectAllHosts = async (coordinator: TestCoordinator, site: ScriptedFleet): Promise<void> => {
  for (const host of site.hosts) await connectHost(coordinator, host, site.nodes)
}

/** Advances one second: the coordinator reconciles, and then the hosts execute the steps that it sent. */
export const advanceOneSecond = async (coordinator: TestCoordinator, site: ScriptedFleet): Promise<void> => {
  coordinator.clock.advance(1000)
  await coordinator.plan()
  for (const host of site.hosts) await processOrders(coordinator, host, site.nodes)
}

/** Advances second by second until the condition holds. Throws after `maxSeconds` (default 60). */
export const advanceSecondsUntil = async (
  coordinator: TestCoordinator,
  site: ScriptedFleet,
  options: { readonly until: () => boolean; readonly maxSeconds?: number },
): Promise<void> => {
  for (let second = 0; second < (options.maxSeconds ?? 60); second += 1) {
    if (options.until()) return
    await advanceOneSecond(coordinator, site)
  }
  if (!options.until())
    throw new Error(
      `not so after ${String(options.maxSeconds ?? 60)} s; the log says ${JSON.stringify(coordinator.lines.slice(-5), replacer)}`,
    )
}

const replacer = (_key: string, value: unknown): unknown => (value instanceof Error ? value.stack : value)

/** Returns the state of a cluster's run, or `none` if it has no run. */
export const runStateOf = (coordinator: TestCoordinator, cluster = 'home'): string =>
  coordinator.context.state.runs.get(cluster)?.state.kind ?? 'none'
