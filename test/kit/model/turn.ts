import type { Machine } from './machine.ts'
import type { Decisions } from './promises.ts'
import type { ModelSite } from './site.ts'
import { type ClusterName, FIRST_CHANGE } from './specs.ts'

/** A shutdown that the coordinator has accepted, and the boot of each machine that it is to end. */
export type Shutdown = {
  readonly run: string
  readonly deadline: number
  readonly boots: ReadonlyMap<Machine, number>
  /** The members that were off already. */
  readonly off: readonly Machine[]
  /** The cluster was healthy before, and no other event but the passing of time has followed. */
  isUndisturbed: boolean
}

/** A revision of the fleet's template that a person has approved. */
export type FleetChange = {
  readonly change: number
  /** Whether its add-on is managed, handed over or left out, in this order. */
  readonly addonStage: number
  rollout: string
  /** Set once it is cancelled: the clusters that didn't have it by then. */
  withdrawnFrom: readonly string[] | null
  /** Its rollout has had nothing left but boxes that were off. */
  hasComeThrough: boolean
}

/** What a sequence remembers between its steps. */
export type Memory = {
  counter: number
  backup: string | null
  readonly secrets: Map<ClusterName, string>
  /** Oldest first. */
  readonly plans: {
    readonly id: string
    readonly cluster: ClusterName
    readonly change: string
    readonly secret: string | null
  }[]
  /** The change of each rollout. */
  readonly rollouts: Map<string, number>
  readonly fleetChanges: FleetChange[]
  readonly shutdowns: Map<ClusterName, Shutdown>
  /** What the coordinator has refused although it must accept it. */
  readonly refusals: string[]
  /** A command is running, so what it has printed isn't known yet. */
  isTyping: boolean
}

export const emptyMemory = (): Memory => ({
  counter: FIRST_CHANGE,
  backup: null,
  secrets: new Map(),
  plans: [],
  rollouts: new Map(),
  fleetChanges: [],
  shutdowns: new Map(),
  refusals: [],
  isTyping: false,
})

/** One step of a sequence. `member` counts the cluster's members from 0, and -1 is the last. */
export type Turn = {
  readonly site: ModelSite
  readonly decisions: Decisions
  readonly memory: Memory
  readonly cluster: ClusterName
  readonly member: number
}

export type Action = (turn: Turn) => Promise<unknown>

export const machineOf = ({ site, cluster, member }: Turn): Machine => {
  const members = site.membersOf(cluster)
  return members.at(member % members.length) as Machine
}

export const all =
  (...actions: readonly Action[]): Action =>
  async (turn) => {
    for (const action of actions) await action(turn)
  }
