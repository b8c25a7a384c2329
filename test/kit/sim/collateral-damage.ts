import { type HostId, formatMessage } from '@drover/protocol'
import { quorumOf, votersOf } from '../etcd-model/member.ts'
import { etcdLeaderOf } from './etcd.ts'
import { isApiReady } from './k3s.ts'
import { isRestoring } from './operator.ts'
import { isNodeReady } from './outcome.ts'
import type { SimEnvironment } from './site.ts'
import type { SimMachine, SimDatastore, Simulation } from './simulation.ts'

/**
 * Lists what is broken in a cluster after a host is lost, such as a missing etcd leader, a leftover learner
 * or a Node that isn't Ready. Reports nothing if the remaining voters have no quorum.
 */
const damageIn = (sim: Simulation, store: SimDatastore): readonly string[] => {
  const remaining = sim.machines.filter(({ isGone }) => !isGone)
  const voters = votersOf(store.members)
  const votes = remaining.filter(({ name }) => voters.some(({ machine }) => machine === name))
  if (store.kind === 'etcd' && votes.length < quorumOf(voters.length)) return []
  const isServed = (machine: SimMachine): boolean => machine.k3s?.store === store && isApiReady(sim, machine)
  return [
    ...(store.kind === 'etcd' && etcdLeaderOf(sim, store) === null ? ['nobody leads'] : []),
    ...store.members.filter(({ learner }) => learner).map(({ machine }) => `${machine} still learns`),
    ...votes.filter((machine) => !isServed(machine)).map(({ name }) => `the API of ${name} does not answer`),
    ...remaining
      // Skip cordoned Nodes: they are being removed, so their hosts may no longer be members.
      .filter(({ name }) => store.nodes.get(name)?.cordoned === false)
      .filter((machine) => !isNodeReady(sim, store, machine))
      .map(({ name }) => `Node ${name} is not Ready`),
  ]
}

/**
 * Checks that an unfinished plan execution (run) tells the operator which permanently lost host it is waiting
 * for.
 */
const checkRunNamesLostHost = ({ state: { machines }, coordinator }: SimEnvironment): readonly string[] => {
  const fleet = coordinator()?.context.state
  const run = fleet?.runs.get('home')
  if (fleet === undefined || run === undefined) return ['there is no run']
  const gone = machines.filter(({ isGone }) => isGone)
  const waits = fleet.plans.get('home')?.waits ?? []
  const isNamed = (id: HostId, name: string): boolean =>
    waits.some(({ on, reason }) => on.includes(id) || formatMessage(reason).includes(name)) ||
    ('said' in run.state && formatMessage(run.state.said).includes(name))
  return run.state.kind === 'done' || gone.some(({ id, name }) => isNamed(id, name))
    ? []
    : [
        `the run is ${run.state.kind} and does not name ${gone.map(({ name }) => name).join()}: ${waits.map(({ key }) => key).join()}`,
      ]
}

/** Lists the problems on the rest of the cluster after a host is permanently lost. */
export const findCollateralDamage = (site: SimEnvironment): readonly string[] => [
  // A restore stops the old datastore on purpose, so only the newest one counts while it is under way.
  ...site.state.stores
    .slice(isRestoring(site) ? -1 : 0)
    .filter((store) =>
      site.state.machines.some(({ k3s }) => k3s?.store === store || k3s?.etcd?.store === store),
    )
    .flatMap((store) => damageIn(site.state, store)),
  ...site.agents
    .filter(({ machine, resident }) => !machine.isGone && (resident?.link ?? null) === null)
    .map(({ machine }) => `${machine.name} is locked out`),
  ...checkRunNamesLostHost(site),
]
