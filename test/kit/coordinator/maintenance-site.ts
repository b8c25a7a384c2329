import type { Order } from '@drover/protocol'
import { runCliAgainst } from '../cli/connected-io.ts'
import { startTestCoordinator } from './coordinator.ts'
import { runStateOf } from './drive.ts'
import { disconnectHost, processOrders, unstartedOrdersOf } from './scripted-host.ts'
import type { ScriptedHost, ScriptedNodes } from './scripted-host-types.ts'
import { executeScriptedOrder } from './scripted-orders.ts'
import type { SiteFixture } from './use-site.ts'

type ScriptedNode = ScriptedNodes[string] & { drained?: true }

const cordon = (node: ScriptedNode, isCordoned: boolean): void => {
  node.cordoned = isCordoned
  delete node.drained
}

const NODE_STEPS: Readonly<Record<string, (node: ScriptedNode, always: boolean) => void>> = {
  'node.drain': (node) => void Object.assign(node, node.cordoned ? {} : { cordoned: true, drained: true }),
  'node.cordon': (node) => cordon(node, true),
  'node.uncordon': (node, always) => cordon(node, node.cordoned && !always && node.drained !== true),
}

const reportDone = ({ outbox }: ScriptedHost, { id, attempt }: Order): void =>
  void outbox.set(id, { order: id, attempt, state: 'done', result: {}, recovered: false, elapsedMs: 5 })

/** `log` lists the steps that succeeded. A host in `stuck` doesn't return from a reboot until it is removed. */
export type World = {
  readonly log: string[]
  readonly stuck: Set<string>
  readonly boots: Map<ScriptedHost, number>
}

type Hosts = Pick<SiteFixture, 'coordinator'> & {
  readonly site: { readonly hosts: readonly ScriptedHost[]; readonly nodes: ScriptedNodes }
}

const connect = async ({ coordinator }: Hosts, { boots }: World, host: ScriptedHost): Promise<void> => {
  const boot = boots.get(host)
  const session = coordinator.hub.connect(
    host.id,
    boot === undefined ? {} : { bootId: `b007-${String(boot)}` },
  )
  coordinator.events.onOpen?.(session)
  await coordinator.context.withLock(() => Promise.resolve())
}

const execute = async (fixture: Hosts, world: World, [host, order]: [ScriptedHost, Order]): Promise<void> => {
  const { node = host.name, always = false } = order.params as { node?: string; always?: boolean }
  if (host.script(order) !== null) return executeScriptedOrder(host, order, fixture.site.nodes)
  host.ledger.push(order)
  world.log.push(`${order.kind.replace(/^\w+\./, '')} ${node}`)
  reportDone(host, order)
  const target = fixture.site.nodes[node]
  if (target !== undefined) NODE_STEPS[order.kind]?.(target, always)
  if (order.kind !== 'host.reboot') return
  world.boots.set(host, (world.boots.get(host) ?? 0) + 1)
  await disconnectHost(fixture.coordinator, host)
}

/** Lets hosts run their orders and report. One that is rebooting connects again. */
export const runMaintainedHosts = async (fixture: Hosts, world: World): Promise<void> => {
  const { coordinator, site } = fixture
  for (const host of site.hosts) {
    if (coordinator.hub.session(host.id) === undefined && !world.stuck.has(host.name))
      await connect(fixture, world, host)
    for (const order of unstartedOrdersOf(coordinator, host))
      if (order.kind === 'host.reboot' || order.kind in NODE_STEPS)
        await execute(fixture, world, [host, order])
    await processOrders(coordinator, host, site.nodes)
  }
}

const tick = async (fixture: SiteFixture, world: World, seconds: number): Promise<void> => {
  fixture.coordinator.clock.advance(seconds * 1000)
  await runMaintainedHosts(fixture, world)
  await fixture.coordinator.plan()
}

/** Lets a site's scripted hosts cordon Nodes and reboot. Call it once for each test. */
export const maintenanceSiteOf = (fixture: SiteFixture) => {
  const world: World = { log: [], stuck: new Set(), boots: new Map() }
  const until = async (isOver: () => boolean): Promise<void> => {
    for (let second = 0; !isOver(); second += 1) {
      if (second === 100)
        throw new Error(`the run is ${runStateOf(fixture.coordinator)} after ${world.log.join(', ')}`)
      await tick(fixture, world, 1)
    }
  }
  return {
    ...world,
    until,
    untilRun: (state: string) => until(() => runStateOf(fixture.coordinator) === state),
    pass: (seconds = 1) => tick(fixture, world, seconds),
    cordoned: () =>
      Object.entries(fixture.site.nodes).flatMap(([name, node]) => (node.cordoned ? [name] : [])),
    runId: () => fixture.coordinator.context.state.runs.get('home')?.id ?? '',
    drover: (line: string) =>
      runCliAgainst({ coordinator: fixture.coordinator, token: fixture.admin }, line.split(' ')),
    restartCoordinator: async (downSeconds = 0): Promise<void> => {
      const { root, clock, stop } = fixture.coordinator
      await stop()
      clock.advance(downSeconds * 1000)
      fixture.coordinator = await startTestCoordinator({ root, clock })
      await fixture.coordinator.plan()
    },
  }
}
