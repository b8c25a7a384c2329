import { type HostId, render } from '@drover/protocol'
import { quorumOf, votersOf } from '../etcd-model/member.ts'
import { leaderOf } from './etcd.ts'
import { isApiReady } from './k3s.ts'
import { isNodeReady } from './outcome.ts'
import type { Site } from './site.ts'
import type { Machine, SimStore, SimWorld } from './world.ts'

/** If the remaining members have a quorum, each must keep working, and no learner may block other joins. */
const harmIn = (world: SimWorld, store: SimStore): readonly string[] => {
  const left = world.machines.filter(({ isGone }) => !isGone)
  const voters = votersOf(store.members)
  const votes = left.filter(({ name }) => voters.some(({ machine }) => machine === name))
  if (store.kind === 'etcd' && votes.length < quorumOf(voters.length)) return []
  const isServed = (machine: Machine): boolean => machine.k3s?.store === store && isApiReady(world, machine)
  return [
    ...(store.kind === 'etcd' && leaderOf(world, store) === null ? ['nobody leads'] : []),
    ...store.members.filter(({ learner }) => learner).map(({ machine }) => `${machine} still learns`),
    ...votes.filter((machine) => !isServed(machine)).map(({ name }) => `the API of ${name} does not answer`),
    ...left
      // A cordoned Node is being removed, so its host may no longer be a member.
      .filter(({ name }) => store.nodes.get(name)?.cordoned === false)
      .filter((machine) => !isNodeReady(world, store, machine))
      .map(({ name }) => `Node ${name} is not Ready`),
  ]
}

/** An unfinished run must name the permanently lost host that it waits for. */
const silence = ({ world: { machines }, coordinator }: Site): readonly string[] => {
  const world = coordinator()?.context.world
  const run = world?.runs.get('home')
  if (world === undefined || run === undefined) return ['there is no run']
  const gone = machines.filter(({ isGone }) => isGone)
  const waits = world.plans.get('home')?.waits ?? []
  const isNamed = (id: HostId, name: string): boolean =>
    waits.some(({ on, reason }) => on.includes(id) || render(reason).includes(name)) ||
    ('said' in run.state && render(run.state.said).includes(name))
  return run.state.kind === 'done' || gone.some(({ id, name }) => isNamed(id, name))
    ? []
    : [
        `the run is ${run.state.kind} and does not name ${gone.map(({ name }) => name).join()}: ${waits.map(({ key }) => key).join()}`,
      ]
}

/** Lists the problems on the rest of the cluster after a host is permanently lost. */
export const harm = (site: Site): readonly string[] => [
  ...site.world.stores
    .filter((store) =>
      site.world.machines.some(({ k3s }) => k3s?.store === store || k3s?.etcd?.store === store),
    )
    .flatMap((store) => harmIn(site.world, store)),
  ...site.agents
    .filter(({ machine, resident }) => !machine.isGone && (resident?.link ?? null) === null)
    .map(({ machine }) => `${machine.name} is locked out`),
  ...silence(site),
]
