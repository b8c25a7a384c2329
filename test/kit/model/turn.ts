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

/** Work that the coordinator has accepted from a person. */
export type Request = {
  readonly cluster: ClusterName
  readonly run: string
  /** Describes what the machines still lack, or returns null. */
  readonly findMissing: () => string | null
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
  readonly requests: Request[]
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
  requests: [],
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

/** Once all members are lost, events hit one of those. */
export const machineOf = ({ site, cluster, member }: Turn): Machine => {
  const left = site.membersOf(cluster)
  const members =
    left.length > 0 ? left : site.siteOf(cluster).machines.filter(({ power }) => power === 'lost')
  return members.at(member % members.length) as Machine
}

/** Approves the plan that a request returns. Returns the plan's text, or null if either is refused. */
export const planAndApprove = async (site: ModelSite, path: string, body: object): Promise<string | null> => {
  const { status, json, text } = await site.api(`POST /api/v1/${path}`, body)
  if (status !== 201) return null
  const approval = await site.api(`POST /api/v1/forecasts/${String(json['id'])}/approve`, {
    hash: json['hash'],
  })
  return approval.status < 300 ? text : null
}

/** The step's number decides how far a run gets before the next event. */
export const runForAWhile: Action = async ({ site, member }) => {
  for (let ticks = 0; ticks < 2 * member; ticks += 1) await site.tick()
}

/** A plan includes what is left of the spec, so whoever approves it continues a stopped change. */
export const continueChanges = ({ decisions, cluster }: Turn): void => {
  for (const change of decisions.stopped.keys())
    if (change.startsWith(cluster)) decisions.stopped.delete(change)
}

export const all =
  (...actions: readonly Action[]): Action =>
  async (turn) => {
    for (const action of actions) await action(turn)
  }
