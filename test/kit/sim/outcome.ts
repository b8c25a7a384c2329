import { DROVER_LAYOUT, K3S_LAYOUT } from '@drover/protocol'
import { votersOf } from '../etcd-model/member.ts'
import { readDiskText } from './disk.ts'
import { etcdLeaderOf } from './etcd.ts'
import { isApiReady } from './k3s.ts'
import { POST_SNAPSHOT_OBJECT } from './restore.ts'
import type { SimEnvironment } from './site.ts'
import { UPGRADED_K3S_VERSION, type SimScenario, INITIAL_K3S_VERSION } from './stories.ts'
import type { SimMachine, SimDatastore, Simulation } from './simulation.ts'

/** Returns the machines that the scenario's last spec includes. */
const remainingMachines = ({ machines }: Simulation, { leave = [] }: SimScenario): readonly SimMachine[] =>
  machines.filter(({ name }) => !leave.includes(name))

const etcdDifferences = (
  sim: Simulation,
  store: SimDatastore,
  servers: readonly SimMachine[],
): readonly string[] => {
  if (store.kind === 'sqlite') return []
  const voters = votersOf(store.members)
    .map(({ machine }) => machine)
    .toSorted()
    .join()
  return [
    ...(voters ===
    servers
      .map(({ name }) => name)
      .toSorted()
      .join()
      ? []
      : [`${voters} vote`]),
    ...(store.members.some(({ learner }) => learner) ? ['somebody learns'] : []),
    ...(etcdLeaderOf(sim, store) === null ? ['nobody leads'] : []),
  ]
}

/** True if a Node is Ready and its kubelet sent a heartbeat recently. */
export const isNodeReady = ({ timeline }: Simulation, store: SimDatastore, { name }: SimMachine): boolean => {
  const node = store.nodes.get(name)
  return node?.ready === true && timeline.now() - node.seenAt <= 40_000
}

/** True if the host's k3s has the version and certificates expected at the end of the scenario. */
const isCurrent = (store: SimDatastore, { last }: SimScenario, { name, disk }: SimMachine): boolean => {
  const version = last === 'upgrade' ? UPGRADED_K3S_VERSION : INITIAL_K3S_VERSION
  const started = JSON.parse(readDiskText(disk, DROVER_LAYOUT.started) ?? '{}') as {
    readonly certificates?: number
  }
  return store.nodes.get(name)?.version === version && (last !== 'rotate' || started.certificates === 1)
}

/** Lists how the actual cluster differs from the scenario's last spec. */
export const differencesFromSpec = (
  { state: sim }: SimEnvironment,
  story: SimScenario,
): readonly string[] => {
  const machines = remainingMachines(sim, story)
  const servers = machines.filter(({ name }) => story.finalServers?.includes(name) ?? name.startsWith('s'))
  const store = servers[0]?.k3s?.store ?? null
  if (store === null) return ['the first server does not run']
  return [
    ...etcdDifferences(sim, store, servers),
    ...sim.machines
      .filter((machine) => machine.k3s !== null && !machines.includes(machine))
      .map(({ name }) => `${name} still runs k3s`),
    ...machines
      .filter((machine) => !servers.includes(machine) && machine.disk.has(K3S_LAYOUT.serverToken))
      .map(({ name }) => `the agent ${name} has the server token`),
    ...servers
      .filter((machine) => machine.k3s?.store !== store || !isApiReady(sim, machine))
      .map(({ name }) => `the API of ${name} does not answer`),
    ...machines
      .filter((machine) => !isNodeReady(sim, store, machine))
      .map(({ name }) => `Node ${name} is not Ready`),
    ...machines
      .filter((machine) => !isCurrent(store, story, machine))
      .map(({ name }) => `k3s on ${name} isn't as it is to be`),
    ...machines
      .filter(({ k3s }) => story.last === 'restore' && (k3s?.watched ?? store) !== store)
      .map(({ name }) => `${name} still watches the cluster from before the restore`),
    ...(store.objects.includes(POST_SNAPSHOT_OBJECT) ? ['what was made after the snapshot is there'] : []),
    ...(store.nodes.size === machines.length ? [] : [`${String(store.nodes.size)} Nodes`]),
  ]
}
