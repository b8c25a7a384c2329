import { DROVER_LAYOUT, K3S_LAYOUT } from '@drover/protocol'
import { hasDroverHeader } from '../../../packages/agent/src/core/k3s/install/unit.ts'
import {
  toShortToken,
  tokenCaHash,
  toSecureToken,
} from '../../../packages/agent/src/core/k3s/install/token.ts'
import type { ServerStartMode } from '../etcd-model/start-mode.ts'
import { classifyJoin } from '../etcd-model/join.ts'
import {
  bootstrapFailedMessage,
  ETCD_REMOVED_LINE,
  joinFailedMessage,
  K3S_ETCD_LOG,
  joinWaitingMessage,
} from '../etcd-model/k3s-log-messages.ts'
import { memberName as nameFor } from '../etcd-model/member.ts'
import { type K3sUnit, serverStartModeOf } from '../host-model/k3s.ts'
import { unitFilePath } from '../host-model/systemd.ts'
import {
  caHashOfServer,
  readK3sConfigText,
  type SimK3sConfig,
  readSimK3sConfig,
  SimK3sFatal,
  MEMBER_FILE,
  MEMBER_NAME_FILE,
  createSimStore,
  BASE_OBJECT_KEYS,
  type LocalEtcdMembership,
  readLocalMembership,
  SERVER_DIR,
  SQLITE_FILE,
  storeById,
  TLS_FILES,
  readK3sToken,
  TOMBSTONE_FILE,
} from './datastore.ts'
import { removeTree, moveTree, writeDiskText, readDiskText } from './disk.ts'
import { addLearner, createSimMember, reachesLeader } from './etcd.ts'
import {
  randomBetween,
  areConnected,
  REMOVAL_REACTIONS,
  type SimMachine,
  type SimK3s,
  type SimDatastore,
  type Simulation,
} from './simulation.ts'

const BALANCER = `${K3S_LAYOUT.data}/agent/etc/k3s-agent-load-balancer.json`

/**
 * A simulated k3s process, with callbacks to its systemd unit. `by` is the ID of the step order that started
 * it.
 */
export type SimK3sProcess = {
  readonly state: Simulation
  readonly machine: SimMachine
  readonly unit: K3sUnit
  readonly k3s: SimK3s
  readonly by: string | null
  readonly log: (level: string, text: string) => void
  /** Signals systemd that the unit is ready. */
  readonly ready: () => void
}

const pause = ({ state: sim, k3s }: SimK3sProcess, min: number, max = min): Promise<void> =>
  sim.timeline.pause(k3s.work, randomBetween(sim, min, max))

/** Simulates work that takes longer on slow machines. */
const busyFor = ({ state: sim, k3s }: SimK3sProcess, min: number, max: number): Promise<void> =>
  sim.timeline.pause(k3s.work, randomBetween(sim, min, max) * sim.conditions.slow)

/** True if a server's API port is open and its datastore accepts writes. */
export const isApiReady = (sim: Simulation, machine: SimMachine): boolean => {
  const { k3s } = machine
  if (k3s?.api !== true) return false
  return k3s.etcd === null || reachesLeader(sim, machine)
}

/**
 * Writes the file that records that k3s has been up, but only if the unit is Drover's. The upstream
 * installer's unit doesn't write it.
 */
const writeActiveMarker = ({ machine: { disk }, unit }: SimK3sProcess): void => {
  if (hasDroverHeader(readDiskText(disk, unitFilePath(unit)) ?? ''))
    writeDiskText(disk, DROVER_LAYOUT.wasActive, '')
}

/** Writes an etcd member's certificates and membership file to disk. */
export const writeMemberFiles = (
  { machine: { disk } }: Pick<SimK3sProcess, 'machine'>,
  { store, member }: LocalEtcdMembership,
): void => {
  for (const path of TLS_FILES) writeDiskText(disk, path, 'pem')
  writeDiskText(disk, MEMBER_FILE, JSON.stringify({ store: store.id, member }))
}

/** Returns the name of a host's etcd member, generating and storing it on first use. */
export const ensureSimMemberName = (
  { state: sim, machine: { disk } }: Pick<SimK3sProcess, 'state' | 'machine'>,
  node: string,
): string => {
  const name = readDiskText(disk, MEMBER_NAME_FILE) ?? nameFor(node, randomBetween(sim, 0, 0xffff_ffff))
  writeDiskText(disk, MEMBER_NAME_FILE, name)
  return name
}

/**
 * Starts a cluster's first server. Its member exists immediately, but its certificates are saved only after a
 * delay.
 */
const initialise = async (run: SimK3sProcess, config: SimK3sConfig): Promise<void> => {
  const { state: sim, machine, k3s } = run
  const store = createSimStore(sim, 'etcd')
  const member = createSimMember(sim, {
    machine,
    name: ensureSimMemberName(run, config.node),
    learner: false,
  })
  store.members.push(member)
  writeMemberFiles(run, { store, member: member.id })
  k3s.etcd = { store, member: member.id }
  sim.note(`${machine.name}: etcd is initialised`)
  sim.recordEvent({ what: 'initialise', machine: machine.name, store, by: run.by })
  store.objects = BASE_OBJECT_KEYS
  run.log('info', K3S_ETCD_LOG.creates)
  await busyFor(run, 900, 2_500)
  store.saved = true
  sim.recordEvent({ what: 'save', machine: machine.name, store, by: run.by })
  await serve(run, store, config)
}

/**
 * Migrates a server from SQLite on its first start with etcd: copies all objects, then renames the file. An
 * interrupted migration isn't resumed.
 */
const moveToEtcd = async (run: SimK3sProcess, config: SimK3sConfig): Promise<void> => {
  const { state: sim, machine, k3s } = run
  const before = storeById(sim, readDiskText(machine.disk, SQLITE_FILE) ?? '')
  const store = createSimStore(sim, 'etcd')
  const member = createSimMember(sim, {
    machine,
    name: ensureSimMemberName(run, config.node),
    learner: false,
  })
  store.members.push(member)
  writeMemberFiles(run, { store, member: member.id })
  k3s.etcd = { store, member: member.id }
  sim.note(`${machine.name}: k3s moves its objects from SQLite to etcd`)
  sim.recordEvent({ what: 'move', machine: machine.name, store, by: run.by })
  await busyFor(run, 900, 3_000)
  store.objects = before.objects
  for (const [name, node] of before.nodes) store.nodes.set(name, { ...node })
  moveTree(machine.disk, SQLITE_FILE, `${SQLITE_FILE}.migrated`)
  store.saved = true
  await serve(run, store, config)
}

const onSqlite = async (run: SimK3sProcess, config: SimK3sConfig): Promise<void> => {
  const { state: sim, machine } = run
  const known = readDiskText(machine.disk, SQLITE_FILE)
  const store = known === null ? createSimStore(sim, 'sqlite') : storeById(sim, known)
  if (known === null) {
    writeDiskText(machine.disk, SQLITE_FILE, store.id)
    for (const path of TLS_FILES) writeDiskText(machine.disk, path, 'pem')
    store.objects = BASE_OBJECT_KEYS
    sim.recordEvent({ what: 'initialise', machine: machine.name, store, by: run.by })
  }
  await busyFor(run, 800, 2_000)
  store.saved = true
  await serve(run, store, config)
}

/** True if this etcd member was removed and can reach another member, which is how it finds out. */
const hasLearnedOfRemoval = ({ state: sim, machine, k3s }: SimK3sProcess): boolean => {
  const { etcd } = k3s
  if (etcd === null || !etcd.store.gone.has(etcd.member)) return false
  return etcd.store.members.some((member) =>
    sim.machines.some(
      (other) =>
        other.name === member.machine &&
        other !== machine &&
        other.k3s?.etcd?.member === member.id &&
        areConnected(sim, machine, other),
    ),
  )
}

const haltAsRemoved = async (run: SimK3sProcess): Promise<never> => {
  const byChance = REMOVAL_REACTIONS[Number(run.k3s.etcd?.member.slice(-2)) % REMOVAL_REACTIONS.length]
  const reaction = run.state.conditions.removal ?? byChance
  await pause(run, 1_500)
  run.k3s.api = false
  run.k3s.etcd = null
  if (reaction === 'exits') throw new SimK3sFatal(K3S_ETCD_LOG.stopping)
  if (reaction === 'hangs') run.machine.units.get(run.unit)?.log.push(ETCD_REMOVED_LINE)
  if (reaction === 'tombstone') {
    run.log('info', K3S_ETCD_LOG.removed)
    writeDiskText(run.machine.disk, TOMBSTONE_FILE, '')
  }
  await pause(run, 10 ** 9)
  throw new SimK3sFatal('ended')
}

const isVoting = ({ state: sim, machine, k3s: { etcd } }: SimK3sProcess): boolean =>
  etcd?.store.members.some(({ id, learner }) => id === etcd.member && !learner) === true &&
  reachesLeader(sim, machine)

/** Waits until the local member is a voter and can reach the leader. */
const awaitVote = async (run: SimK3sProcess, own: LocalEtcdMembership): Promise<void> => {
  run.k3s.etcd = own
  for (let polls = 0; !isVoting(run); polls += 1) {
    if (hasLearnedOfRemoval(run)) await haltAsRemoved(run)
    const isLearner = own.store.members.some(({ id, learner }) => id === own.member && learner)
    if (polls % 5 === 4) run.log('info', isLearner ? K3S_ETCD_LOG.notPromoted : K3S_ETCD_LOG.silent)
    await pause(run, 1_000)
  }
}

const restart = async (run: SimK3sProcess, own: LocalEtcdMembership, config: SimK3sConfig): Promise<void> => {
  const { store } = own
  if (!store.saved && !run.machine.disk.has(SQLITE_FILE))
    throw new SimK3sFatal(bootstrapFailedMessage(K3S_ETCD_LOG.cut))
  await awaitVote(run, own)
  await serve(run, store, config)
}

const targetOf = ({ state: sim }: SimK3sProcess, url: string): SimMachine | undefined =>
  sim.machines.find(({ ip }) => url === `https://${ip}:6443`)

const requireServer = async (run: SimK3sProcess, join: string): Promise<SimMachine> => {
  const target = targetOf(run, join)
  const dial = `failed to get CA certs: Get "${join}/cacerts": dial tcp ${join.slice(8)}`
  if (target === undefined || !areConnected(run.state, run.machine, target)) {
    await pause(run, 3_000)
    throw new SimK3sFatal(`${dial}: i/o timeout`)
  }
  if (!isApiReady(run.state, target)) throw new SimK3sFatal(`${dial}: connect: connection refused`)
  const token = readK3sToken(run.machine)
  const ca = caHashOfServer(target)
  if ((tokenCaHash(token) ?? ca) !== ca)
    throw new SimK3sFatal(
      bootstrapFailedMessage('token CA hash does not match the Cluster CA certificate hash'),
    )
  if (toShortToken(token) !== toShortToken(readK3sToken(target)))
    throw new SimK3sFatal(bootstrapFailedMessage('not authorized'))
  return target
}

/** Makes one attempt to join etcd. Returns the membership, or the log message for a temporary refusal. */
const tryJoin = (run: SimK3sProcess, target: SimMachine, node: string): LocalEtcdMembership | string => {
  const { state: sim, machine } = run
  const store = target.k3s?.etcd?.store
  if (store === undefined || !areConnected(sim, machine, target) || !reachesLeader(sim, target))
    return joinWaitingMessage('context deadline exceeded')
  const mode = classifyJoin(store.members, { node, name: ensureSimMemberName(run, node), ip: machine.ip })
  if (mode === 'duplicate') {
    machine.disk.delete(MEMBER_NAME_FILE)
    throw new SimK3sFatal(joinFailedMessage(K3S_ETCD_LOG.duplicate))
  }
  const known = mode === 'member' ? store.members.find(({ ip }) => ip === machine.ip) : undefined
  const added = known ?? addLearner(sim, store, { machine, by: run.by })
  return 'id' in added ? { store, member: added.id } : joinWaitingMessage(added.message)
}

/** A member gets its name when it first starts. */
const startMember = (run: SimK3sProcess, own: LocalEtcdMembership, node: string): void => {
  const member = own.store.members.find(({ id }) => id === own.member)
  if (member !== undefined) member.name = ensureSimMemberName(run, node)
  writeMemberFiles(run, own)
}

const join = async (run: SimK3sProcess, config: SimK3sConfig): Promise<void> => {
  const target = await requireServer(run, config.join)
  await busyFor(run, 500, 1_500)
  let own = tryJoin(run, target, config.node)
  while (typeof own === 'string') {
    run.log('info', own)
    await pause(run, 1_000)
    own = tryJoin(run, target, config.node)
  }
  await busyFor(run, 20, 400) // A crash here leaves a member that was added but never started.
  startMember(run, own, config.node)
  await awaitVote(run, own)
  await serve(run, own.store, config)
}

/** Starts the API and the kubelet, and marks the unit as active. */
const serve = async (run: SimK3sProcess, store: SimDatastore, config: SimK3sConfig): Promise<void> => {
  const { state: sim, machine, k3s } = run
  k3s.store = store
  sim.recordEvent({ what: 'serve', machine: machine.name, store, by: run.by })
  await busyFor(run, 1_000, 3_000)
  k3s.api = true
  writeDiskText(machine.disk, K3S_LAYOUT.kubeconfig, 'kubeconfig')
  writeDiskText(
    machine.disk,
    `${SERVER_DIR}/token`,
    toSecureToken(readK3sToken(machine), 'server', caHashOfServer(machine)),
  )
  writeDiskText(
    machine.disk,
    `${SERVER_DIR}/agent-token`,
    toSecureToken(readK3sToken(machine, 'agent'), 'node', caHashOfServer(machine)),
  )
  run.log('info', 'k3s is up and running')
  run.ready()
  writeActiveMarker(run)
  await runKubelet(run, config, () => (isApiReady(sim, machine) ? store : null))
}

/** Registers the Node, makes it Ready, and sends a heartbeat every few seconds to any reachable API. */
const runKubelet = async (
  run: SimK3sProcess,
  { node, version }: SimK3sConfig,
  find: () => SimDatastore | null,
): Promise<void> => {
  const { state: sim, machine } = run
  let isReady = false
  for (;;) {
    if (hasLearnedOfRemoval(run)) await haltAsRemoved(run)
    const nodes = find()?.nodes
    const known = nodes?.get(node)
    if (nodes !== undefined && known === undefined)
      nodes.set(node, {
        name: node,
        ip: machine.ip,
        version,
        ready: isReady,
        cordoned: false,
        marked: false,
        seenAt: sim.timeline.now(),
      })
    if (known !== undefined) Object.assign(known, { ready: true, version, seenAt: sim.timeline.now() })
    const wasReady = isReady
    isReady ||= known !== undefined
    await pause(run, wasReady ? 5_000 : 1_000)
  }
}

const START_BY_MODE: {
  readonly [B in ServerStartMode]: (run: SimK3sProcess, config: SimK3sConfig) => Promise<void>
} = {
  member: async (run, config) => {
    const own = readLocalMembership(run.state, run.machine)
    if (own !== null) await restart(run, own, config)
  },
  rejoin: (run, config) => {
    run.log('info', K3S_ETCD_LOG.rejoins)
    removeTree(run.machine.disk, `${SERVER_DIR}/db/etcd`)
    return join(run, config)
  },
  refuse: () => {
    throw new SimK3sFatal(K3S_ETCD_LOG.cannotRejoin)
  },
  join,
  create: (run, config) => (run.machine.disk.has(SQLITE_FILE) ? moveToEtcd : initialise)(run, config),
  sqlite: onSqlite,
}

const runServer = async (run: SimK3sProcess): Promise<void> => {
  const { disk } = run.machine
  const config = readSimK3sConfig(run.machine)
  await busyFor(run, 600, 1_500)
  const mode = serverStartModeOf(readK3sConfigText(run.machine), {
    begun: disk.has(MEMBER_FILE),
    tombstone: disk.has(TOMBSTONE_FILE),
  })
  await START_BY_MODE[mode](run, config)
}

/** An agent first joins through its configured server. After that it can use any server that it knows. */
const runAgent = async (run: SimK3sProcess): Promise<void> => {
  const { state: sim, machine } = run
  const config = readSimK3sConfig(machine)
  const known = (): readonly string[] => [
    config.join,
    ...(JSON.parse(readDiskText(machine.disk, BALANCER) ?? '[]') as string[]),
  ]
  const find = (): SimDatastore | null => {
    const servers = known().flatMap((url) => targetOf(run, url) ?? [])
    return (
      servers.find((server) => areConnected(sim, machine, server) && isApiReady(sim, server))?.k3s?.store ??
      null
    )
  }
  await busyFor(run, 600, 1_500)
  while (find() === null) {
    run.log(
      'error',
      `Failed to validate connection to cluster at ${config.join}: dial tcp: connect: connection refused`,
    )
    await pause(run, 2_000)
  }
  await busyFor(run, 800, 2_500)
  run.log('info', 'k3s agent is up and running')
  run.ready()
  writeActiveMarker(run)
  await runKubelet(run, config, () => {
    const store = find()
    if (store !== null) run.k3s.watched ??= store
    const urls = JSON.stringify(store?.members.map(({ ip }) => `https://${ip}:6443`) ?? [])
    if (store !== null && urls !== readDiskText(machine.disk, BALANCER))
      writeDiskText(machine.disk, BALANCER, urls)
    return store
  })
}

/** Runs k3s until it exits, and returns its last log message. Never resolves if the process is killed. */
export const runSimK3s = async (run: SimK3sProcess): Promise<string> => {
  try {
    await (run.unit === 'k3s' ? runServer(run) : runAgent(run))
    return 'k3s ended'
  } catch (error) {
    if (error instanceof SimK3sFatal) return error.message
    throw error
  }
}
