import { DROVER, K3S } from '@drover/protocol'
import { unitIsOurs } from '../../../packages/agent/src/core/k3s/unit.ts'
import { bareToken, caOf, wholeToken } from '../../../packages/agent/src/core/k3s/token.ts'
import { type Beginning, beginningOf } from '../etcd-model/begin.ts'
import { joinBy } from '../etcd-model/join.ts'
import { failedToBootstrap, failedToJoin, K3S_SAYS, waitsToJoin } from '../etcd-model/k3s-says.ts'
import { memberName as nameFor } from '../etcd-model/member.ts'
import {
  caNow,
  type Config,
  configOf,
  Fatal,
  MEMBER,
  NAME,
  newStore,
  OBJECTS,
  type Own,
  readOwn,
  SERVER,
  SQLITE,
  storeNamed,
  TLS,
  tokenOn,
  TOMBSTONE,
} from './datastore.ts'
import { dropTree, moveTree, putText, textOf } from './disk.ts'
import { addLearner, newMember, reachesLeader } from './etcd.ts'
import {
  between,
  hear,
  type K3sUnit,
  type Machine,
  type SimK3s,
  type SimStore,
  type SimWorld,
} from './world.ts'

const BALANCER = `${K3S.data}/agent/etc/k3s-agent-load-balancer.json`

/** A simulated k3s process, with callbacks to its unit and the ID of the order that started it. */
export type K3sRun = {
  readonly world: SimWorld
  readonly machine: Machine
  readonly unit: K3sUnit
  readonly k3s: SimK3s
  readonly by: string | null
  readonly log: (level: string, text: string) => void
  /** Signals systemd that the unit is ready. */
  readonly ready: () => void
}

const pause = ({ world, k3s }: K3sRun, least: number, most = least): Promise<void> =>
  world.timeline.pause(k3s.work, between(world, least, most))

/** Simulates work that takes longer on slow machines. */
const labour = ({ world, k3s }: K3sRun, least: number, most: number): Promise<void> =>
  world.timeline.pause(k3s.work, between(world, least, most) * world.weather.slow)

/** True if a server's API port is open and its datastore accepts writes. */
export const isApiReady = (world: SimWorld, machine: Machine): boolean => {
  const { k3s } = machine
  if (k3s?.api !== true) return false
  return k3s.etcd === null || reachesLeader(world, machine)
}

/** Drover's unit writes a marker once k3s is up. The upstream installer's unit doesn't. */
const noteActive = ({ machine: { disk }, unit }: K3sRun): void => {
  if (unitIsOurs(textOf(disk, `/etc/systemd/system/${unit}.service`) ?? ''))
    putText(disk, DROVER.wasActive, '')
}

/** Writes an etcd member's certificates and membership file to disk. */
export const putMember = ({ machine: { disk } }: Pick<K3sRun, 'machine'>, { store, member }: Own): void => {
  for (const path of TLS) putText(disk, path, 'pem')
  putText(disk, MEMBER, JSON.stringify({ store: store.id, member }))
}

/** Returns the name of a host's etcd member, generating and storing it on first use. */
export const memberName = (
  { world, machine: { disk } }: Pick<K3sRun, 'world' | 'machine'>,
  node: string,
): string => {
  const name = textOf(disk, NAME) ?? nameFor(node, between(world, 0, 0xffff_ffff))
  putText(disk, NAME, name)
  return name
}

/**
 * Starts a cluster's first server. Its member exists immediately, but its certificates are saved only after a
 * delay.
 */
const initialise = async (run: K3sRun, config: Config): Promise<void> => {
  const { world, machine, k3s } = run
  const store = newStore(world, 'etcd')
  const member = newMember(world, { machine, name: memberName(run, config.node), learner: false })
  store.members.push(member)
  putMember(run, { store, member: member.id })
  k3s.etcd = { store, member: member.id }
  world.note(`${machine.name}: etcd is initialised`)
  world.deed({ what: 'initialise', machine: machine.name, store, by: run.by })
  store.objects = OBJECTS
  run.log('info', K3S_SAYS.creates)
  await labour(run, 900, 2_500)
  store.saved = true
  world.deed({ what: 'save', machine: machine.name, store, by: run.by })
  await serve(run, store, config)
}

/**
 * Migrates a server from SQLite on its first start with etcd: copies all objects, then renames the file. An
 * interrupted migration isn't resumed.
 */
const moveToEtcd = async (run: K3sRun, config: Config): Promise<void> => {
  const { world, machine, k3s } = run
  const before = storeNamed(world, textOf(machine.disk, SQLITE) ?? '')
  const store = newStore(world, 'etcd')
  const member = newMember(world, { machine, name: memberName(run, config.node), learner: false })
  store.members.push(member)
  putMember(run, { store, member: member.id })
  k3s.etcd = { store, member: member.id }
  world.note(`${machine.name}: k3s moves its objects from SQLite to etcd`)
  world.deed({ what: 'move', machine: machine.name, store, by: run.by })
  await labour(run, 900, 3_000)
  store.objects = before.objects
  for (const [name, node] of before.nodes) store.nodes.set(name, { ...node })
  moveTree(machine.disk, SQLITE, `${SQLITE}.migrated`)
  store.saved = true
  await serve(run, store, config)
}

const onSqlite = async (run: K3sRun, config: Config): Promise<void> => {
  const { world, machine } = run
  const known = textOf(machine.disk, SQLITE)
  const store = known === null ? newStore(world, 'sqlite') : storeNamed(world, known)
  if (known === null) {
    putText(machine.disk, SQLITE, store.id)
    for (const path of TLS) putText(machine.disk, path, 'pem')
    store.objects = OBJECTS
    world.deed({ what: 'initialise', machine: machine.name, store, by: run.by })
  }
  await labour(run, 800, 2_000)
  store.saved = true
  await serve(run, store, config)
}

/** A removed member finds out from another member, and then stays idle until it is restarted. */
const isLost = ({ world, machine, k3s }: K3sRun): boolean => {
  const { etcd } = k3s
  if (etcd === null || !etcd.store.gone.has(etcd.member)) return false
  return etcd.store.members.some((member) =>
    world.machines.some(
      (other) =>
        other.name === member.machine &&
        other !== machine &&
        other.k3s?.etcd?.member === member.id &&
        hear(world, machine, other),
    ),
  )
}

const lost = async (run: K3sRun): Promise<never> => {
  await pause(run, 1_500)
  run.log('info', K3S_SAYS.removed)
  putText(run.machine.disk, TOMBSTONE, '')
  run.k3s.api = false
  run.k3s.etcd = null
  await pause(run, 10 ** 9)
  throw new Fatal('ended')
}

const isVoting = ({ world, machine, k3s: { etcd } }: K3sRun): boolean =>
  etcd?.store.members.some(({ id, learner }) => id === etcd.member && !learner) === true &&
  reachesLeader(world, machine)

/** Waits until the local member is a voter and can reach the leader. */
const awaitVote = async (run: K3sRun, own: Own): Promise<void> => {
  run.k3s.etcd = own
  for (let looks = 0; !isVoting(run); looks += 1) {
    if (isLost(run)) await lost(run)
    const isLearner = own.store.members.some(({ id, learner }) => id === own.member && learner)
    if (looks % 5 === 4) run.log('info', isLearner ? K3S_SAYS.notPromoted : K3S_SAYS.silent)
    await pause(run, 1_000)
  }
}

const restart = async (run: K3sRun, own: Own, config: Config): Promise<void> => {
  const { store } = own
  if (!store.saved && !run.machine.disk.has(SQLITE)) throw new Fatal(failedToBootstrap(K3S_SAYS.cut))
  await awaitVote(run, own)
  await serve(run, store, config)
}

const targetOf = ({ world }: K3sRun, url: string): Machine | undefined =>
  world.machines.find(({ ip }) => url === `https://${ip}:6443`)

const requireServer = async (run: K3sRun, join: string): Promise<Machine> => {
  const target = targetOf(run, join)
  const dial = `failed to get CA certs: Get "${join}/cacerts": dial tcp ${join.slice(8)}`
  if (target === undefined || !hear(run.world, run.machine, target)) {
    await pause(run, 3_000)
    throw new Fatal(`${dial}: i/o timeout`)
  }
  if (!isApiReady(run.world, target)) throw new Fatal(`${dial}: connect: connection refused`)
  const [token, ca] = [tokenOn(run.machine), caNow(target)]
  if ((caOf(token) ?? ca) !== ca)
    throw new Fatal(failedToBootstrap('token CA hash does not match the Cluster CA certificate hash'))
  if (bareToken(token) !== bareToken(tokenOn(target))) throw new Fatal(failedToBootstrap('not authorized'))
  return target
}

/** Makes one attempt to join etcd. Returns the membership, or the log message for a temporary refusal. */
const tryJoin = (run: K3sRun, target: Machine, node: string): Own | string => {
  const { world, machine } = run
  const store = target.k3s?.etcd?.store
  if (store === undefined || !hear(world, machine, target) || !reachesLeader(world, target))
    return waitsToJoin('context deadline exceeded')
  const how = joinBy(store.members, { node, name: memberName(run, node), ip: machine.ip })
  if (how === 'duplicate') {
    machine.disk.delete(NAME)
    throw new Fatal(failedToJoin(K3S_SAYS.duplicate))
  }
  const known = how === 'member' ? store.members.find(({ ip }) => ip === machine.ip) : undefined
  const added = known ?? addLearner(world, store, { machine, by: run.by })
  return 'id' in added ? { store, member: added.id } : waitsToJoin(added.message)
}

/** A member gets its name when it first starts. */
const startMember = (run: K3sRun, own: Own, node: string): void => {
  const member = own.store.members.find(({ id }) => id === own.member)
  if (member !== undefined) member.name = memberName(run, node)
  putMember(run, own)
}

const join = async (run: K3sRun, config: Config): Promise<void> => {
  const target = await requireServer(run, config.join)
  await labour(run, 500, 1_500)
  let own = tryJoin(run, target, config.node)
  while (typeof own === 'string') {
    run.log('info', own)
    await pause(run, 1_000)
    own = tryJoin(run, target, config.node)
  }
  await labour(run, 20, 400) // A crash here leaves a member that was added but never started.
  startMember(run, own, config.node)
  await awaitVote(run, own)
  await serve(run, own.store, config)
}

/** Starts the API and the kubelet, and marks the unit as active. */
const serve = async (run: K3sRun, store: SimStore, config: Config): Promise<void> => {
  const { world, machine, k3s } = run
  k3s.store = store
  world.deed({ what: 'serve', machine: machine.name, store, by: run.by })
  await labour(run, 1_000, 3_000)
  k3s.api = true
  putText(machine.disk, K3S.kubeconfig, 'kubeconfig')
  putText(machine.disk, `${SERVER}/token`, wholeToken(tokenOn(machine), 'server', caNow(machine)))
  putText(
    machine.disk,
    `${SERVER}/agent-token`,
    wholeToken(tokenOn(machine, 'agent'), 'node', caNow(machine)),
  )
  run.log('info', 'k3s is up and running')
  run.ready()
  noteActive(run)
  await beNode(run, config, () => (isApiReady(world, machine) ? store : null))
}

/** Registers the Node, makes it Ready, and sends a heartbeat every few seconds to any reachable API. */
const beNode = async (run: K3sRun, { node, version }: Config, find: () => SimStore | null): Promise<void> => {
  const { world, machine } = run
  let isReady = false
  for (;;) {
    if (isLost(run)) await lost(run)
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
        seenAt: world.timeline.now(),
      })
    if (known !== undefined) Object.assign(known, { ready: true, version, seenAt: world.timeline.now() })
    const wasReady = isReady
    isReady ||= known !== undefined
    await pause(run, wasReady ? 5_000 : 1_000)
  }
}

const BEGIN: { readonly [B in Beginning]: (run: K3sRun, config: Config) => Promise<void> } = {
  member: async (run, config) => {
    const own = readOwn(run.world, run.machine)
    if (own !== null) await restart(run, own, config)
  },
  rejoin: (run, config) => {
    run.log('info', K3S_SAYS.rejoins)
    dropTree(run.machine.disk, `${SERVER}/db/etcd`)
    return join(run, config)
  },
  refuse: () => {
    throw new Fatal(K3S_SAYS.cannotRejoin)
  },
  join,
  create: (run, config) => (run.machine.disk.has(SQLITE) ? moveToEtcd : initialise)(run, config),
  sqlite: onSqlite,
}

const runServer = async (run: K3sRun): Promise<void> => {
  const { disk } = run.machine
  const config = configOf(run.machine)
  await labour(run, 600, 1_500)
  const how = beginningOf({
    begun: disk.has(MEMBER),
    tombstone: disk.has(TOMBSTONE),
    joins: config.join !== '',
    inits: config.init,
  })
  await BEGIN[how](run, config)
}

/** An agent first joins through its configured server. After that it can use any server that it knows. */
const runAgent = async (run: K3sRun): Promise<void> => {
  const { world, machine } = run
  const config = configOf(machine)
  const known = (): readonly string[] => [
    config.join,
    ...(JSON.parse(textOf(machine.disk, BALANCER) ?? '[]') as string[]),
  ]
  const find = (): SimStore | null => {
    const servers = known().flatMap((url) => targetOf(run, url) ?? [])
    return (
      servers.find((server) => hear(world, machine, server) && isApiReady(world, server))?.k3s?.store ?? null
    )
  }
  await labour(run, 600, 1_500)
  while (find() === null) {
    run.log(
      'error',
      `Failed to validate connection to cluster at ${config.join}: dial tcp: connect: connection refused`,
    )
    await pause(run, 2_000)
  }
  await labour(run, 800, 2_500)
  run.log('info', 'k3s agent is up and running')
  run.ready()
  noteActive(run)
  await beNode(run, config, () => {
    const store = find()
    if (store !== null)
      putText(machine.disk, BALANCER, JSON.stringify(store.members.map(({ ip }) => `https://${ip}:6443`)))
    return store
  })
}

/** Runs k3s until it exits, and returns its last log message. Never resolves if the process is killed. */
export const runK3s = async (run: K3sRun): Promise<string> => {
  try {
    await (run.unit === 'k3s' ? runServer(run) : runAgent(run))
    return 'k3s ended'
  } catch (error) {
    if (error instanceof Fatal) return error.message
    throw error
  }
}
