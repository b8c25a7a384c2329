// Decides what each host watches for a run, so that the run goes on as soon as a wait ends.
import { type HostId, type PlannerInput, splitFactsBySource, type Wait } from '@drover/protocol'
import { WATCHABLE, type Watchable } from '@drover/protocol/wire'
import { isReachable } from '../planner/cluster-state/freshness.ts'
import { membersOf } from '../planner/cluster-state/members.ts'
import { isWindowWait } from '../planner/upgrade/maintenance-window.ts'

export type Watches = {
  readonly everyMs: number
  readonly hosts: ReadonlyMap<HostId, readonly Watchable[]>
}

/** A wait older than this gets no watch, and relies on the hosts' regular full reports. */
const MAX_WATCH_MS = 300_000
/**
 * Hosts poll faster between two steps, because the cluster is idle then and most such waits end within
 * seconds.
 */
const HAND_OVER = { everyMs: 250, forMs: 10_000 } as const
const WATCH_INTERVAL_MS = 1000

/**
 * The facts that change while k3s starts. They are watched if a wait doesn't say which facts of its host it
 * expects.
 */
const STARTUP_FACTS: readonly Watchable[] = ['k3s', 'etcd', 'trust']

const ownFactsAwaited = ({ kind, assume }: Wait, id: HostId): readonly Watchable[] => {
  const assumed = assume.hosts?.[id]
  const facts = assumed === undefined ? STARTUP_FACTS : WATCHABLE.filter((name) => name in assumed)
  return kind === 'api' ? [...facts, 'cluster'] : facts
}

const needsNodes = ({ on, assume: { hosts = {} } }: Wait): boolean =>
  on.some((id) => hosts[id] === undefined || Object.keys(splitFactsBySource(hosts[id]).external).length > 0)

/** Prefers a server that no step is about to restart. */
const nodeWatcherOf = (input: PlannerInput): HostId | undefined => {
  const servers = membersOf(input, 'server').filter(
    (server) =>
      isReachable(input, server) && server.own.k3s?.state === 'active' && server.membership === 'voter',
  )
  return (servers.find(({ id }) => input.open.every(({ change }) => change !== id)) ?? servers[0])?.id
}

/** Chooses the facts to watch on each host: the facts that each wait expects to hold when it ends. */
export const chooseWatches = (input: PlannerInput, all: readonly Wait[]): Watches => {
  const ageOf = ({ key }: Wait): number => input.now - (input.waiting[key] ?? input.now)
  // A host reports by itself at the end of a step.
  const waits = all.filter(
    (wait) => wait.kind !== 'order' && !isWindowWait(wait) && ageOf(wait) < MAX_WATCH_MS,
  )
  const hosts = new Map<HostId, readonly Watchable[]>()
  const add = (id: HostId | undefined, names: readonly Watchable[]): void => {
    if (id === undefined || names.length === 0) return
    const before = hosts.get(id) ?? []
    hosts.set(
      id,
      WATCHABLE.filter((name) => names.includes(name) || before.includes(name)),
    )
  }
  for (const wait of waits) for (const id of wait.on) add(id, ownFactsAwaited(wait, id))
  if (waits.some(needsNodes)) add(nodeWatcherOf(input), ['cluster'])
  const isHandOver = input.open.length === 0 && waits.some((wait) => ageOf(wait) < HAND_OVER.forMs)
  return { everyMs: isHandOver ? HAND_OVER.everyMs : WATCH_INTERVAL_MS, hosts }
}
