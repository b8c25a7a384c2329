import { DROVER } from '@drover/protocol'
import { votersOf } from '../etcd-model/member.ts'
import { textOf } from './disk.ts'
import { leaderOf } from './etcd.ts'
import { isApiReady } from './k3s.ts'
import { LATER } from './go-back.ts'
import type { Site } from './site.ts'
import { LATER_VERSION, type Story, VERSION } from './stories.ts'
import type { Machine, SimStore, SimWorld } from './world.ts'

const isServer = ({ name }: Machine): boolean => name.startsWith('s')

/** The machines that the story's last spec includes. */
const stayersOf = ({ machines }: SimWorld, { leave = [] }: Story): readonly Machine[] =>
  machines.filter(({ name }) => !leave.includes(name))

const inEtcd = (world: SimWorld, store: SimStore, stayers: readonly Machine[]): readonly string[] => {
  if (store.kind === 'sqlite') return []
  const voters = votersOf(store.members)
    .map(({ machine }) => machine)
    .toSorted()
    .join()
  return [
    ...(voters ===
    stayers
      .filter(isServer)
      .map(({ name }) => name)
      .toSorted()
      .join()
      ? []
      : [`${voters} vote`]),
    ...(store.members.some(({ learner }) => learner) ? ['somebody learns'] : []),
    ...(leaderOf(world, store) === null ? ['nobody leads'] : []),
  ]
}

/** True if a Node is Ready and its kubelet sent a heartbeat recently. */
export const isNodeReady = ({ timeline }: SimWorld, store: SimStore, { name }: Machine): boolean => {
  const node = store.nodes.get(name)
  return node?.ready === true && timeline.now() - node.seenAt <= 40_000
}

/** True if k3s runs with the version and certificates that the story ends with. */
const isCurrent = (store: SimStore, { last }: Story, { name, disk }: Machine): boolean => {
  const version = last === 'upgrade' ? LATER_VERSION : VERSION
  const started = JSON.parse(textOf(disk, DROVER.started) ?? '{}') as { readonly certificates?: number }
  return store.nodes.get(name)?.version === version && (last !== 'rotate' || started.certificates === 1)
}

/** Lists how the actual cluster differs from the story's last spec. */
export const differences = ({ world }: Site, story: Story): readonly string[] => {
  const machines = stayersOf(world, story)
  const store = machines.find(isServer)?.k3s?.store ?? null
  if (store === null) return ['the first server does not run']
  return [
    ...inEtcd(world, store, machines),
    ...world.machines
      .filter((machine) => machine.k3s !== null && !machines.includes(machine))
      .map(({ name }) => `${name} still runs k3s`),
    ...machines
      .filter((machine) => isServer(machine) && (machine.k3s?.store !== store || !isApiReady(world, machine)))
      .map(({ name }) => `the API of ${name} does not answer`),
    ...machines
      .filter((machine) => !isNodeReady(world, store, machine))
      .map(({ name }) => `Node ${name} is not Ready`),
    ...machines
      .filter((machine) => !isCurrent(store, story, machine))
      .map(({ name }) => `k3s on ${name} isn't as it is to be`),
    ...(store.objects.includes(LATER) ? ['what was made after the snapshot is there'] : []),
    ...(store.nodes.size === machines.length ? [] : [`${String(store.nodes.size)} Nodes`]),
  ]
}
