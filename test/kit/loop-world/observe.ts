import {
  AGENT_CAPABILITY,
  type HostFacts,
  type HostView,
  NO_FIREWALL,
  type PlanInput,
  type Settled,
  splitFacts,
  type View,
} from '@drover/protocol'
import { approvedRequests } from '../../../packages/coordinator/src/core/planner/requests.ts'
import type { LoopWorld, WorldCluster, WorldHost } from './world.ts'

/** Drops the managed labels of a Node that doesn't exist. */
const heardOf = (heard: HostView['heard']): HostView['heard'] => {
  const { given: _, ...others } = heard
  return heard.node === 'absent' ? others : heard
}

/** Builds the coordinator's view of a host, as of its last report. */
const viewOf = (host: WorldHost, told: HostView['heard']): HostView => ({
  name: host.name,
  online: { value: host.online, seenAt: host.seenAt },
  labels: host.labels,
  arch: host.arch,
  capability: AGENT_CAPABILITY,
  mayBe: 'any',
  cluster: host.cluster,
  ...(host.state === undefined ? {} : { state: host.state }),
  measured: { value: host.measured, seenAt: host.seenAt },
  own: splitFacts(host.seen).own as HostView['own'],
  seenAt: host.seenAt,
  heard: heardOf({ ...splitFacts(host.seen).heard, ...told }),
})

const told = ({ facts, unread }: WorldHost): HostFacts => {
  const traces = facts.firewall.active !== null || facts.firewall.staged !== null
  return unread
    ? { ...facts, firewall: { ...NO_FIREWALL, unread: { why: "nft can't list its table", traces } } }
    : facts
}

/** A server's API is down while its etcd has no leader. */
const answers = ({ settled }: WorldCluster, { facts: { k3s, etcd } }: WorldHost): boolean =>
  k3s?.state === 'active' && (settled?.etcd === undefined || k3s.datastore === 'sqlite' || etcd === 'voter')

/** Updates the coordinator's view from every host that is connected and reporting. */
export const report = (world: LoopWorld): void => {
  for (const host of world.hosts.values()) {
    if (!host.online || host.silent) continue
    host.seenAt = world.now
    host.seen = told(host)
  }
  for (const cluster of world.clusters.values()) {
    const servers = [...world.hosts.values()].filter(
      ({ id, seenAt }) => cluster.settled?.roles[id] === 'server' && seenAt === world.now,
    )
    if (servers.length === 0) continue
    cluster.apiSeenAt = world.now
    cluster.apiUp = servers.some((server) => answers(cluster, server))
  }
}

/** A finished order stays open until its host reports facts that are at least as new as the order's end. */
export const closeOrders = (world: LoopWorld): void => {
  for (const cluster of world.clusters.values()) {
    cluster.open = cluster.open.filter(({ host: id, endedAt }) => {
      const host = [...world.hosts.values()].find((one) => one.id === id)
      return endedAt === null || host === undefined || host.seenAt < endedAt
    })
  }
}

/**
 * Returns the Node and member state that voting servers report about a host, even if that host is offline.
 */
const toldOf = (world: LoopWorld, { settled }: WorldCluster, { id, facts }: WorldHost): HostView['heard'] => {
  const { listed, node, kubelet, drained, given } = facts
  const isTold =
    settled?.roles[id] !== undefined &&
    [...world.hosts.values()].some(
      (host) => settled.roles[host.id] === 'server' && host.online && host.facts.etcd === 'voter',
    )
  return isTold ? { listed, node, kubelet, drained, given } : {}
}

const leaderIn = (world: LoopWorld): Pick<View['facts'], 'leader'> => {
  const leader = [...world.hosts.values()].find(({ leads }) => leads)
  return leader === undefined ? {} : { leader: { value: leader.id, seenAt: world.now } }
}

/** Builds a cluster's view, which covers all hosts of the coordinator. */
export const observe = (world: LoopWorld, cluster: WorldCluster): View => ({
  cluster: cluster.name,
  hosts: Object.fromEntries(
    [...world.hosts.values()].map((host) => [host.id, viewOf(host, toldOf(world, cluster, host))]),
  ),
  facts: {
    api: { value: cluster.apiUp ? 'up' : 'down', seenAt: cluster.apiSeenAt },
    answered: { value: cluster.answered, seenAt: world.now },
    ...leaderIn(world),
  },
})

/** Builds the planner input for an approved cluster. */
export const inputOf = (world: LoopWorld, cluster: WorldCluster, settled: Settled): PlanInput => ({
  now: world.now,
  spec: cluster.spec,
  settled,
  view: observe(world, cluster),
  requests: approvedRequests(cluster.requests, cluster.forecast),
  open: cluster.open,
  waiting: cluster.waiting,
})
