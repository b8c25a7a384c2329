import type { HostId } from '@drover/protocol'
import type { Context } from '../../../packages/coordinator/src/fleet/context.ts'
import type { EtcdMember } from '../etcd-model/member.ts'
import type { K3sUnit } from '../host-model/k3s.ts'
import type { FakeSystemdUnit } from '../host-model/systemd.ts'
import type { SimDisk } from './disk.ts'
import type { Timeline, SimTask } from './timeline.ts'

/**
 * A member of a simulated etcd. `linkedAt` is when it last connected to the leader, or null while it is
 * disconnected.
 */
export type SimEtcdMember = Omit<EtcdMember, 'name' | 'learner'> & {
  readonly machine: string
  name: string
  learner: boolean
  synced: boolean
  movedAt: number
  linkedAt: number | null
}

/** A simulated Node object. `seenAt` is the time of its kubelet's last heartbeat. */
export type SimNode = {
  readonly name: string
  readonly ip: string
  version: string
  ready: boolean
  cordoned: boolean
  /** Whether the Node has Drover's drained label. */
  marked: boolean
  seenAt: number
}

/**
 * A simulated datastore: one server's SQLite, or an etcd cluster. `saved` is true once k3s has stored its
 * certificates in it.
 */
export type SimDatastore = {
  readonly id: string
  readonly kind: 'sqlite' | 'etcd'
  readonly nodes: Map<string, SimNode>
  readonly gone: Set<string>
  /** The keys of the stored objects. A migration from SQLite copies them before `saved` is set. */
  objects: readonly string[]
  members: SimEtcdMember[]
  saved: boolean
  leader: string | null
  lostAt: number
  tickerAt: number
}

/**
 * A running k3s process. `etcd` is its member once that has started, and `api` is true while port 6443
 * responds.
 */
export type SimK3s = {
  readonly work: SimTask
  etcd: { readonly store: SimDatastore; readonly member: string } | null
  store: SimDatastore | null
  /** The first datastore that an agent has reached. Its watches stay at that datastore's revisions. */
  watched?: SimDatastore
  api: boolean
}

/** `sub` is systemd's SubState, such as `auto-restart`. */
export type SimUnit = FakeSystemdUnit & { sub: string }

/** One simulated host. A power cut loses `k3s`, the unit states, the transient units and the files in /run. */
export type SimMachine = {
  readonly id: HostId
  readonly name: string
  readonly ip: string
  readonly disk: SimDisk
  readonly units: Map<K3sUnit, SimUnit>
  readonly transient: Map<string, { readonly unit: SimUnit; readonly work: SimTask }>
  isOn: boolean
  /** When it last lost power. */
  poweredOffAt?: number
  /** True if the host is permanently lost. */
  isGone: boolean
  boots: number
  k3s: SimK3s | null
}

/**
 * An action of etcd, k3s or systemd, recorded for the invariant checker. `by` is the ID of the step order
 * that caused it, or null if Drover didn't.
 */
export type SimEvent = {
  readonly at: number
  readonly what:
    | 'initialise'
    | 'move'
    | 'serve'
    | 'add'
    | 'promote'
    | 'remove'
    | 'stop'
    | 'save'
    | 'upload'
    | 'reset'
  readonly machine: string
  readonly store: SimDatastore | null
  readonly by: string | null
}

/**
 * Network and host conditions: the maximum frame delay in ms, the percentage of frames that are duplicated
 * (`twice`) or reordered (`late`), and the factor by which k3s is slowed down. Without `removal`, the
 * member's random ID decides k3s's reaction.
 */
export type SimConditions = {
  delay: number
  twice: number
  late: number
  slow: number
  removal?: RemovalReaction
}

/**
 * How k3s reacts to the removal of its member: it writes a `tombstone`, or without one it `hangs` after
 * logging etcd's error, `exits`, or stays `silent` like a learner that knows no peers.
 */
export const REMOVAL_REACTIONS = ['tombstone', 'hangs', 'exits', 'silent'] as const
export type RemovalReaction = (typeof REMOVAL_REACTIONS)[number]

/**
 * The coordinator's clock skew in ms. `ahead` is that of its machine, and `served` that of the running
 * process, which is fixed at startup.
 */
export type SimClock = { ahead: number; served: number }

/**
 * The complete state of a simulation, including its clock. `cuts` holds the blocked network directions as
 * `from>to`.
 */
export type Simulation = {
  readonly timeline: Timeline
  readonly random: () => number
  readonly machines: readonly SimMachine[]
  readonly stores: SimDatastore[]
  readonly cuts: Set<string>
  readonly conditions: SimConditions
  readonly clock: SimClock
  /**
   * How often steps have made each call to their host, such as `units.state`, and the planner and agents have
   * worked.
   */
  readonly calls: Map<string, number>
  readonly recordEvent: (event: Omit<SimEvent, 'at'>) => void
  readonly note: (text: string) => void
  /** Runs work inside the coordinator. Returns null if it is down or dies meanwhile. */
  readonly atCoordinator: <T>(work: (context: Context) => Promise<T>) => Promise<T | null>
}

/** The coordinator's name in the simulated network. */
export const COORDINATOR_NAME = 'coordinator'

/** True unless traffic in this direction is blocked. */
export const canSend = ({ cuts }: Simulation, from: string, to: string): boolean => !cuts.has(`${from}>${to}`)

/** True if both machines are on and traffic flows both ways, as TCP requires. */
export const areConnected = (sim: Simulation, a: SimMachine, b: SimMachine): boolean =>
  a.isOn && b.isOn && (a === b || (canSend(sim, a.name, b.name) && canSend(sim, b.name, a.name)))

export const machineByName = ({ machines }: Simulation, name: string): SimMachine => {
  const found = machines.find((machine) => machine.name === name)
  if (found === undefined) throw new Error(`no machine ${name}`)
  return found
}

/** Returns a seeded random integer from `min` to `max`, inclusive. */
export const randomBetween = ({ random }: Pick<Simulation, 'random'>, min: number, max: number): number =>
  Math.round(min + random() * (max - min))

export const countCall = ({ calls }: Pick<Simulation, 'calls'>, name: string): void =>
  void calls.set(name, (calls.get(name) ?? 0) + 1)
