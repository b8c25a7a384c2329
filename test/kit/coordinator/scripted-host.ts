import { createHash } from 'node:crypto'
import {
  DEFAULT_OWN_FACTS,
  DEFAULT_REPORTED_FACTS,
  ClusterNameSchema,
  type EtcdMember,
  type ToCoordinatorBody,
  HostIdSchema,
  type Inventory,
  type Order,
  type SelfReportedFacts,
  type SnapshotFact,
  type ReportedFacts,
} from '@drover/protocol'
import { FAILOVER_MANIFEST } from '@drover/protocol/failover'
import type { HelloFacts } from '@drover/protocol/wire'
import { fromBase64Url, fromUtf8, hostIdOf } from '@drover/protocol/node'
import type { MessageArrival } from '../../../packages/coordinator/src/fleet/hub/index.ts'
import { DEFAULT_HOST_MEASUREMENTS } from '../builders/host.ts'
import { buildAuthenticatedHello } from '../wire/greeting.ts'
import { createTestHost } from '../wire/identity.ts'
import { answerEvacuationCheck } from './answer-evacuation.ts'
import { answerPortProbes } from './answer-probes.ts'
import type { TestCoordinator } from './coordinator.ts'
import { scriptedHealthOf } from './scripted-health.ts'
import { createTestJoinToken, type JoinTokenLimits } from './join-token.ts'
import { scriptedOsUpdatesOf } from './scripted-os-updates.ts'
import { executeScriptedOrder } from './scripted-orders.ts'
import { withAdoptedTokens } from './seal-tokens.ts'
import type { ScriptedHost, ScriptedNodes } from './scripted-host-types.ts'

/** Creates a scripted host with nothing installed. */
export const makeScriptedHost = (options: {
  readonly name: string
  readonly ip: string
  readonly labels?: Readonly<Record<string, string>>
  readonly facts?: Partial<HelloFacts>
  readonly keySeed?: Uint8Array
}): ScriptedHost => {
  const keys = createTestHost({ hostname: options.name, ...options.facts }, options.keySeed)
  return {
    name: options.name,
    ip: options.ip,
    labels: options.labels ?? {},
    keys,
    id: HostIdSchema.parse(hostIdOf(keys.node.publicKey)),
    facts: structuredClone(DEFAULT_OWN_FACTS), // tests change these in place
    ledger: [],
    outbox: new Map(),
    probeOutcome: () => 'refused',
    probed: new Set(),
    script: () => null,
  }
}

/** Enrols a host with a new join token, connects it, and sends its first reports. */
export const enrolHost = async (
  coordinator: TestCoordinator,
  host: ScriptedHost,
  limits: JoinTokenLimits = {},
): Promise<void> => {
  await enrolWithToken(coordinator, host, await createTestJoinToken(coordinator, host.labels, limits))
}

/** Enrols and connects a host using an existing join token. */
export const enrolWithToken = async (
  coordinator: TestCoordinator,
  host: ScriptedHost,
  tokenId: string,
): Promise<void> => {
  const decision = await coordinator.decide.enrol({
    ...buildAuthenticatedHello(host.keys, { from: host.ip, wallTime: coordinator.clock.now() }),
    tokenId,
  })
  if (!decision.ok) throw new Error(`not let in: ${decision.code}`)
  await connectHost(coordinator, host)
}

const arrival = (id: string): MessageArrival => ({ id, waitedMs: 0 })

/** Opens the host's session and sends its inventory, pending step results and current state. */
export const connectHost = async (
  coordinator: TestCoordinator,
  host: ScriptedHost,
  nodes: ScriptedNodes = {},
): Promise<void> => {
  const session = coordinator.hub.connect(host.id, {
    takes: host.keys.facts.takes,
    ...(host.bootId !== undefined && { bootId: host.bootId }),
  })
  coordinator.events.onOpen?.(session)
  await coordinator.context.withLock(() => Promise.resolve())
  await reportInventory(coordinator, host, session)
  await sendPendingStepResults(coordinator, host)
  await reportFacts(coordinator, host, nodes)
}

/** Drops the host's session as a network failure would. */
export const disconnectHost = async (coordinator: TestCoordinator, host: ScriptedHost): Promise<void> => {
  const session = coordinator.hub.disconnect(host.id)
  if (session !== null) coordinator.events.onClose?.(session, 1006)
  await coordinator.context.withLock(() => Promise.resolve())
}

/**
 * Executes the steps newly sent to the host, reports their results and the host's state, and answers port
 * probes and a run's question about claims.
 */
export const processOrders = async (
  coordinator: TestCoordinator,
  host: ScriptedHost,
  nodes: ScriptedNodes,
): Promise<void> => {
  if (coordinator.hub.session(host.id) === undefined) return
  executeNewOrders(coordinator, host, nodes)
  await sendPendingStepResults(coordinator, host)
  await reportFacts(coordinator, host, nodes)
  await answerPortProbes(coordinator, host)
  if (host.facts.k3s?.role === 'server') await answerEvacuationCheck(coordinator, host.id)
}

/** A reinstalled machine takes over its old name, under which its k3s then registers. */
export const followRename = ({ context }: TestCoordinator, host: Pick<ScriptedHost, 'id' | 'name'>): void => {
  const name = context.state.hosts.get(host.id)?.name ?? ''
  if (host.name.startsWith(`${name}-`) || name.startsWith(`${host.name}-old`)) Object.assign(host, { name })
}

/** Executes the steps newly sent to the host, and queues their results in its outbox. */
export const executeNewOrders = (
  coordinator: TestCoordinator,
  host: ScriptedHost,
  nodes: ScriptedNodes,
): void => {
  followRename(coordinator, host)
  if (host.facts.etcd === 'learner' && nodes[host.name]?.votes === true)
    host.facts = { ...host.facts, etcd: 'voter' }
  for (const order of unstartedOrdersOf(coordinator, host)) executeScriptedOrder(host, order, nodes)
  applyFailoverSettings(host)
}

/** Every cluster with several hosts has this manifest. A test decides when its other manifests get ready. */
const applyFailoverSettings = (host: ScriptedHost): void => {
  const { k3s, manifests } = host.facts
  const settings = manifests[FAILOVER_MANIFEST]
  if (k3s?.state !== 'active' || settings?.ready !== false) return
  const applied = { ...settings, applied: true, ready: true, said: null }
  host.facts = { ...host.facts, manifests: { ...manifests, [FAILOVER_MANIFEST]: applied } }
}

/** Returns the step orders that were sent to the host and that it hasn't started yet. */
export const unstartedOrdersOf = (coordinator: TestCoordinator, host: ScriptedHost): Order[] => {
  const messages = (coordinator.hub.sent.get(host.id) ?? []).filter((message) => message.t === 'order')
  const orders = messages.map(
    (message) =>
      JSON.parse(
        fromUtf8(fromBase64Url((message.body as { order: string }).order) ?? new Uint8Array()) ?? '',
      ) as Order,
  )
  return [...new Map(orders.map((order) => [order.id as string, order])).values()].filter(
    (order) => !host.ledger.some((done) => done.id === order.id),
  )
}

/** Reports all pending step results and, like a real Drover agent, forgets each once it is accepted. */
export const sendPendingStepResults = async (
  coordinator: TestCoordinator,
  host: ScriptedHost,
): Promise<void> => {
  const session = coordinator.hub.session(host.id)
  if (session === undefined) return
  for (const [id, report] of host.outbox) {
    const full = await withAdoptedTokens(host.ledger, report)
    await coordinator.handlers.report(session, full, arrival(`r-${id}`))
    host.outbox.delete(id)
  }
}

/** Reports the host's current facts. A server also reports the Nodes. */
export const reportFacts = async (
  coordinator: TestCoordinator,
  host: ScriptedHost,
  nodes: ScriptedNodes,
): Promise<void> => {
  const session = coordinator.hub.session(host.id)
  if (session === undefined) return
  if (host.facts.k3s?.role === 'server')
    await coordinator.handlers.nodes(session, buildNodeListMessage(nodes), arrival('n'))
  await coordinator.handlers.facts(session, factsMessageOf(host), arrival('f'))
}

/** Lets these servers remember each other as etcd's voters, as real ones do. */
export const rememberEtcdMembers = (servers: readonly ScriptedHost[]): void => {
  const members = servers.map(({ name, ip }) => ({
    id: ip.replaceAll('.', ''),
    name,
    peer: `https://${ip}:2380`,
    learner: false,
  }))
  for (const [at, server] of servers.entries()) {
    const etcdRecord = {
      incarnation: server.facts.claim?.incarnation ?? 1,
      index: 1,
      id: members[at].id,
      members,
    }
    server.facts = { ...server.facts, etcdRecord } as ScriptedHost['facts']
  }
}

/** Builds the message in which a server reports its cluster's Nodes. */
export const buildNodeListMessage = (nodes: ScriptedNodes): ToCoordinatorBody<'nodes'> => ({
  reading: 1,
  part: 0,
  parts: 1,
  nodes: Object.entries(nodes).map(([name, { votes: _votes, ...node }]) => ({ name, ...node })),
})

/** The content of every snapshot of a scripted host. */
export const FAKE_SNAPSHOT_CONTENT: Uint8Array = Buffer.alloc(4096, 'a')

/**
 * Builds the report of a complete snapshot. Its object count is 10 plus its index, so later snapshots have
 * more.
 */
const snapshotOf = (
  name: string,
  options: {
    readonly cluster: string
    readonly incarnation: number
    readonly at: number
    readonly token: string
    readonly datastore: SnapshotFact['datastore']
  },
): SnapshotFact => ({
  name,
  cluster: ClusterNameSchema.parse(options.cluster),
  incarnation: options.incarnation,
  datastore: options.datastore,
  at: options.at,
  bytes: FAKE_SNAPSHOT_CONTENT.length,
  sha256: createHash('sha256').update(FAKE_SNAPSHOT_CONTENT).digest('hex'),
  grade: 'consistent',
  objects: 10 + options.at,
  version: 'v1.36.2+k3s1',
  token: options.token,
  opens: true,
})

/** Member IDs are derived from addresses, and the member at 10.0.0.11 is the leader. */
const etcdOf = (
  member: EtcdMember,
  { ip, etcdSpace: space, etcdMembers = null }: ScriptedHost,
): ReportedFacts['etcd'] => {
  if (member === 'none') return null
  const role = member === 'learner' ? 'learner' : 'voter'
  return {
    id: ip.replaceAll('.', ''),
    member: role,
    healthy: member === 'voter',
    leader: member === 'unhealthy' ? null : '100011',
    raftIndex: 1,
    members: etcdMembers,
    ...(space === undefined ? {} : { space }),
  }
}

/**
 * Keeps only the state that a host reports about itself. A step's predicted effect also includes state that
 * only other hosts can observe.
 */
const selfReportedFacts = (facts: SelfReportedFacts): SelfReportedFacts =>
  Object.fromEntries(
    Object.entries(facts).filter(([name]) => Object.hasOwn(DEFAULT_REPORTED_FACTS, name)),
  ) as SelfReportedFacts

/**
 * Builds the message in which a host reports its state. A server's message refers to the Node list that it
 * sent before.
 */
export const factsMessageOf = (host: ScriptedHost): ToCoordinatorBody<'facts'> => {
  const own = selfReportedFacts(host.facts)
  const { k3s, snapshots, schedule, etcd } = own
  const isServer = k3s?.role === 'server'
  const facts: ReportedFacts = {
    ...DEFAULT_REPORTED_FACTS, // Overlay the host's state on the defaults, as the wire schema does for fields that an older Drover agent omits.
    ...own,
    k3s: k3s === null ? null : { restarts: 0, lastFatal: null, ...k3s },
    snapshots: Object.entries(snapshots)
      .map(([name, stored], index) =>
        snapshotOf(name, {
          ...stored,
          at: index,
          token: host.snapshotToken ?? '0123456789ab',
          datastore:
            !stored.sqlite && host.facts.config?.text.includes('etcd-arg') === true ? 'etcd' : 'sqlite',
        }),
      )
      .map((snapshot) => host.stamp?.(snapshot) ?? snapshot),
    schedule: schedule === null ? null : { text: schedule, fired: {} },
    etcd: etcdOf(etcd, host),
    osUpdates: scriptedOsUpdatesOf(host),
    applications: host.applications,
    health: scriptedHealthOf(
      k3s,
      own.health === null ? host.health : { k3s: { status: 'failed', reason: own.health } },
    ),
  }
  return {
    ageMs: 0,
    checkedNow: true,
    facts: structuredClone(facts) as ToCoordinatorBody<'facts'>['facts'],
    cluster: isServer ? { ready: k3s.state === 'active', nodes: 1 } : null,
  }
}

/** Builds a host's inventory. All scripted hosts have the same hardware. */
export const scriptedInventoryOf = (host: Pick<ScriptedHost, 'name' | 'ip' | 'volumes'>): Inventory => {
  const address = { iface: 'eth0', ip: host.ip, prefix: 24, dynamic: false }
  return {
    hardware: {
      system: { manufacturer: 'QEMU', model: 'Standard PC', uuid: '', virtual: true },
      bios: { vendor: 'SeaBIOS', version: '1' },
      os: {
        distro: 'Debian',
        release: '12',
        codename: 'bookworm',
        kernel: '6.1',
        arch: 'amd64',
        hostname: host.name,
      },
      cpu: {
        brand: 'Virtual CPU',
        cores: DEFAULT_HOST_MEASUREMENTS.cpus,
        physicalCores: DEFAULT_HOST_MEASUREMENTS.cpus,
      },
      memoryMb: DEFAULT_HOST_MEASUREMENTS.memoryMb,
      disks: [],
    },
    network: {
      nics: [
        {
          name: 'eth0',
          mac: '52:54:00:00:00:01',
          mtu: 1500,
          state: 'up',
          physical: true,
          kind: null,
          addresses: [address],
        },
      ],
      routes: [],
      defaultRoute: {
        iface: 'eth0',
        via: '10.0.0.254',
        source: host.ip,
        evidence: 'default via 10.0.0.254 dev eth0',
      },
    },
    state: {
      cgroup: 'v2',
      modules: {},
      usedPorts: [],
      foreignK3s: [],
      certificates: {
        leaves: { 'agent/client-kubelet.crt': Date.UTC(2100, 0) },
        authorities: {},
        served: null,
      },
      kernel: { ...DEFAULT_HOST_MEASUREMENTS.kernel },
      data: {
        path: '/var/lib/rancher',
        filesystem: 'ext4',
        freeMb: DEFAULT_HOST_MEASUREMENTS.diskFreeMb,
        fsyncP99Us: DEFAULT_HOST_MEASUREMENTS.fsyncP99Us,
      },
      ...(host.volumes === undefined
        ? {}
        : { traits: { volumes: { count: host.volumes.length, names: [...host.volumes] } } }),
    },
  }
}

export const reportInventory = (
  coordinator: TestCoordinator,
  host: ScriptedHost,
  session = coordinator.hub.session(host.id),
) =>
  coordinator.handlers.inventory(
    session,
    { ageMs: { hardware: 0, network: 0, state: 0 }, sections: scriptedInventoryOf(host) },
    arrival('i'),
  )
