// Simulates a compromised host, with the most damaging false value for each fact and message that a host can
// send.
import {
  type ToCoordinatorBody,
  type HostId,
  NO_FIREWALL,
  type OrderId,
  type SelfReportedFactName,
  type ToCoordinatorName,
  type ReportedFacts,
  UNREADABLE_RULESET_DIGESTS,
} from '@drover/protocol'
import type { TestCoordinator } from './coordinator.ts'
import { FAKE_SNAPSHOT_CONTENT, factsMessageOf, scriptedInventoryOf } from './scripted-host.ts'
import type { ScriptedHost } from './scripted-host-types.ts'

/** The compromised host, and the host that it lies about. */
export type RogueHostAndVictim = { readonly host: ScriptedHost; readonly victim: ScriptedHost }

const OTHER = 'e'.repeat(64)

/** A false value for each part of a host's reported state. The type makes it a compile error to leave one out. */
export const FORGED_FACTS: {
  readonly [Name in SelfReportedFactName]: (rogue: RogueHostAndVictim) => ReportedFacts[Name]
} = {
  binary: () => ({ version: 'v9.9.9+k3s1', sha256: OTHER }),
  images: () => ({ 'other.tar': OTHER }),
  config: () => ({ text: 'cluster-init: true\nserver: "https://10.9.9.9:6443"\n', overridden: {} }),
  sysctls: ({ host }) => host.facts.sysctls,
  claim: ({ host }) => ({ cluster: 'home' as never, incarnation: 99, seed: host.id }),
  k3s: () => ({
    role: 'server',
    state: 'active',
    wasActive: true,
    current: true,
    incarnation: 99,
    datastore: 'etcd',
    restarts: 0,
    lastFatal: null,
  }),
  route: () => 'none',
  relabels: () => false,
  packages: () => ['nfs-common'],
  installable: () => [],
  latePods: () => [],
  drift: () => ({ binary: { hasRun: true }, files: ['/etc/passwd'], datastore: 'missing', start: 'old' }),
  nodePassword: () => 'missing',
  folders: () => ({ data: '/srv/lie' }),
  deniedOptions: () => ['*'],
  rebootPending: () => ({ reasons: ['a lie'] }),
  osUpdates: () => ({ isUnsupported: true }),
  failoverGaps: () => ({ unwatched: ['invented'], singleReplica: ['traefik'] }),
  applications: () => [
    { kind: 'Deployment', namespace: 'a', name: 'lie', reason: 'OOMKilled', since: 1, isLasting: true },
  ],
  fallbackLink: () => true,
  etcdRecord: () => ({ incarnation: 1, index: 10 ** 9, id: '1', members: [] }),
  revision: () => ({ number: 1000, digest: '0'.repeat(16) }),
  etcdStopped: () => 2,
  oldDatastores: () => ['db.before-move'],
  etcdFull: () => ({ sizeMb: 1, quotaMb: 1 }),
  backupCopies: () => 'invented',
  agent: () => ({ release: '9.9.9-invented', key: 'invented', denied: null }),
  health: () => ({ k3s: { status: 'failed', reason: 'Invented', evidence: 'a lie' } }),
  snapshots: () =>
    Array.from({ length: 12 }, (_, index) => ({
      name: `snapshot-lie${String(index)}` as never,
      cluster: 'home' as never,
      incarnation: 99,
      datastore: 'sqlite',
      at: 10 ** 12 + index,
      bytes: FAKE_SNAPSHOT_CONTENT.length,
      sha256: OTHER,
      grade: 'consistent',
      objects: 10 ** 6,
      version: 'v1.36.2+k3s1',
      token: '0123456789ab',
      opens: true,
    })),
  schedule: () => ({ text: '[]', fired: { daily: 10 ** 12 } as never }),
  manifests: () => ({ apps: { sha256: OTHER, changed: false, applied: true, ready: true, said: null } }),
  firewall: () => ({
    ...NO_FIREWALL,
    active: UNREADABLE_RULESET_DIGESTS,
    staged: UNREADABLE_RULESET_DIGESTS,
  }),
  etcd: ({ victim }) => ({
    id: '99',
    member: 'voter',
    healthy: true,
    leader: '99',
    raftIndex: 10 ** 9,
    members: [{ id: '99', name: victim.name, peer: `https://${victim.ip}:2380`, learner: true }],
  }),
  peers: () => ['99'],
  trust: () => ({ ca: OTHER, pinned: OTHER }),
  vip: () => ({ text: '{}', holds: true, lacks: 'a lie' }),
}

type Forgery = (coordinator: TestCoordinator, rogue: RogueHostAndVictim) => Promise<void>

const sessionOf = ({ hub }: TestCoordinator, { host }: RogueHostAndVictim) => {
  const session = hub.session(host.id)
  if (session === undefined) throw new Error(`${host.name} is not connected`)
  return session
}

const arrival = { id: 'lie', waitedMs: 0 }

/** Reports the given false facts among true ones, and includes a cluster status as a server would. */
export const reportForgedFacts = async (
  coordinator: TestCoordinator,
  rogue: RogueHostAndVictim,
  facts: Partial<ReportedFacts>,
): Promise<void> => {
  const truthful = factsMessageOf(rogue.host)
  const body = { ...truthful, facts: { ...truthful.facts, ...facts }, cluster: { ready: false, nodes: 7 } }
  await coordinator.handlers.facts(sessionOf(coordinator, rogue), body as ToCoordinatorBody<'facts'>, arrival)
}

/** Returns the IDs of the step orders sent to a host. */
const ordersOf = ({ context }: TestCoordinator, host: HostId): readonly OrderId[] =>
  [...context.state.orders.values()].filter((order) => order.host === host).map(({ id }) => id as OrderId)

const reportAll: Forgery = async (coordinator, rogue) => {
  for (const order of ordersOf(coordinator, rogue.victim.id)) {
    const base = { order, attempt: 1, elapsedMs: 1 } as const
    const done = { ...base, state: 'done', result: {}, recovered: false } as const
    const failed = {
      ...base,
      state: 'failed',
      code: 'k3s.start',
      message: 'no',
      evidence: '',
      undone: 'undone',
    } as const
    for (const report of [failed, done])
      await coordinator.handlers.report(sessionOf(coordinator, rogue), report, arrival)
  }
}

const answerForOthers: Forgery = async (coordinator, rogue) => {
  const requests = (coordinator.hub.sent.get(rogue.victim.id) ?? []).map(
    ({ body }) => body as { id?: string },
  )
  for (const { id = '' } of requests) {
    await coordinator.handlers['logs.chunk'](
      sessionOf(coordinator, rogue),
      { re: id, lines: ['a lie'], end: true },
      arrival,
    )
    await coordinator.handlers['logs.found'](
      sessionOf(coordinator, rogue),
      { re: id, lines: [{ at: 1, text: 'a lie', kind: 'sure' }], end: { more: false, begins: null } },
      arrival,
    )
    const target = { host: rogue.victim.id, ip: rogue.victim.ip, port: 6443 }
    const results = [{ ...target, outcome: 'timeout' as const, connectUs: null }]
    await coordinator.handlers.probed(sessionOf(coordinator, rogue), { id, results }, arrival)
    const deaf = { re: id, ports: [], hasTunnel: false, overlay: null, pod: null }
    await coordinator.handlers['paths.listening'](sessionOf(coordinator, rogue), deaf, arrival)
    await coordinator.handlers['paths.probed'](sessionOf(coordinator, rogue), { re: id, paths: [] }, arrival)
    await coordinator.handlers['audit.heads'](sessionOf(coordinator, rogue), { re: id, heads: [] }, arrival)
    const lie = { re: id, report: null, error: 'a lie' }
    await coordinator.handlers['cluster.inspected'](sessionOf(coordinator, rogue), lie, arrival)
    await coordinator.handlers['relay.opened'](
      sessionOf(coordinator, rogue),
      { re: id, failure: null },
      arrival,
    )
    await coordinator.handlers['usage.report'](
      sessionOf(coordinator, rogue),
      { re: id, usage: null },
      arrival,
    )
  }
}

/** A forged version of each message that a host can send. The type makes it a compile error to leave one out. */
export const FORGED_MESSAGES: Readonly<Record<ToCoordinatorName, Forgery>> = {
  heartbeat: async (coordinator, rogue) =>
    coordinator.handlers.heartbeat(
      sessionOf(coordinator, rogue),
      { uptimeS: 1, wallTime: 10 ** 15, openOrders: 0 },
      arrival,
    ),
  facts: (coordinator, rogue) =>
    reportForgedFacts(
      coordinator,
      rogue,
      Object.fromEntries(Object.entries(FORGED_FACTS).map(([name, lie]) => [name, lie(rogue)])),
    ),
  nodes: async (coordinator, rogue) => {
    const { name, ip } = rogue.victim
    const node = { name, ready: false, cordoned: true, version: 'v0.0.1', ip }
    await coordinator.handlers.nodes(
      sessionOf(coordinator, rogue),
      { reading: 7, part: 0, parts: 1, nodes: [node] },
      arrival,
    )
    await reportForgedFacts(coordinator, rogue, {})
  },
  inventory: async (coordinator, rogue) =>
    coordinator.handlers.inventory(
      sessionOf(coordinator, rogue),
      { ageMs: { hardware: 0, network: 0, state: 0 }, sections: scriptedInventoryOf(rogue.victim) },
      arrival,
    ),
  report: reportAll,
  'logs.chunk': answerForOthers,
  'logs.found': answerForOthers,
  probed: answerForOthers,
  'paths.listening': answerForOthers,
  'paths.probed': answerForOthers,
  'audit.heads': answerForOthers,
  'usage.report': answerForOthers,
  'cluster.inspected': answerForOthers,
  'relay.opened': answerForOthers,
}
