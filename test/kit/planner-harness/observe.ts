import {
  AGENT_CAPABILITY,
  type HostFacts,
  type HostView,
  NO_FIREWALL,
  type PlannerInput,
  type ResolvedConfig,
  splitFactsBySource,
  type View,
} from '@drover/protocol'
import { approvedRequests } from '../../../packages/coordinator/src/core/planner/requests.ts'
import type { PlannerHarness, HarnessCluster, HarnessHost } from './harness.ts'
import { withRememberedVoters } from '../builders/member.ts'

/** Returns what other hosts report about a host, without its Node labels if the Node doesn't exist. */
const peerReportsOf = (external: HostView['external']): HostView['external'] => {
  const { given: _, ...others } = external
  return external.node === 'absent' ? others : external
}

/** Builds the coordinator's view of a host, as of its last report. */
const viewOf = (host: HarnessHost, reported: HostView['external']): HostView => ({
  name: host.name,
  online: { value: host.online, seenAt: host.seenAt },
  labels: host.labels,
  arch: host.arch,
  capability: AGENT_CAPABILITY,
  mayBe: 'any',
  cluster: host.cluster,
  ...(host.state === undefined ? {} : { state: host.state }),
  measured: { value: host.measured, seenAt: host.seenAt },
  own: splitFactsBySource(host.seen).own as HostView['own'],
  seenAt: host.seenAt,
  external: peerReportsOf({ ...splitFactsBySource(host.seen).external, ...reported }),
})

const reported = ({ facts, unread }: HarnessHost): HostFacts => {
  const traces = facts.firewall.active !== null || facts.firewall.staged !== null
  return unread
    ? { ...facts, firewall: { ...NO_FIREWALL, unread: { why: "nft can't list its table", traces } } }
    : facts
}

/** A server's API is down while its etcd has no leader. */
const isApiUp = ({ resolved }: HarnessCluster, { facts: { k3s, etcd } }: HarnessHost): boolean =>
  k3s?.state === 'active' && (resolved?.etcd === undefined || k3s.datastore === 'sqlite' || etcd === 'voter')

/** Updates the coordinator's view from every host that is connected and reporting. */
export const reportHostFacts = (harness: PlannerHarness): void => {
  for (const host of harness.hosts.values()) {
    if (!host.online || host.silent) continue
    host.seenAt = harness.now
    host.seen = reported(host)
  }
  for (const cluster of harness.clusters.values()) {
    const servers = [...harness.hosts.values()].filter(
      ({ id, seenAt }) => cluster.resolved?.roles[id] === 'server' && seenAt === harness.now,
    )
    if (servers.length === 0) continue
    cluster.apiSeenAt = harness.now
    cluster.apiUp = servers.some((server) => isApiUp(cluster, server))
    cluster.voters = withRememberedVoters(clusterViewOf(harness, cluster), harness.now).facts.voters
  }
}

/**
 * Removes a finished step from the in-flight list once its host has reported its state at or after the step's
 * end.
 */
export const dropConfirmedOrders = (harness: PlannerHarness): void => {
  for (const cluster of harness.clusters.values()) {
    cluster.open = cluster.open.filter(({ host: id, endedAt }) => {
      const host = [...harness.hosts.values()].find((one) => one.id === id)
      return endedAt === null || host === undefined || host.seenAt < endedAt
    })
  }
}

/** Returns the Node and member state that voting servers report about a host, even if that host is offline. */
const reportedByVoters = (
  harness: PlannerHarness,
  { resolved }: HarnessCluster,
  { id, facts }: HarnessHost,
): HostView['external'] => {
  const { listed, node, kubelet, drained, given } = facts
  const isReported =
    resolved?.roles[id] !== undefined &&
    [...harness.hosts.values()].some(
      (host) => resolved.roles[host.id] === 'server' && host.online && host.facts.etcd === 'voter',
    )
  return isReported ? { listed, node, kubelet, drained, given } : {}
}

const leaderIn = (harness: PlannerHarness): Pick<View['facts'], 'leader'> => {
  const leader = [...harness.hosts.values()].find(({ leads }) => leads)
  return leader === undefined ? {} : { leader: { value: leader.id, seenAt: harness.now } }
}

/** Builds a cluster's view, which covers all hosts of the coordinator. */
export const clusterViewOf = (harness: PlannerHarness, cluster: HarnessCluster): View => ({
  cluster: cluster.name,
  hosts: Object.fromEntries(
    [...harness.hosts.values()].map((host) => [
      host.id,
      viewOf(host, reportedByVoters(harness, cluster, host)),
    ]),
  ),
  facts: {
    api: { value: cluster.apiUp ? 'up' : 'down', seenAt: cluster.apiSeenAt },
    answered: { value: cluster.answered, seenAt: harness.now },
    ...leaderIn(harness),
    ...(cluster.voters && { voters: cluster.voters }),
  },
})

/** Builds the planner input for an approved cluster. */
export const plannerInputOf = (
  harness: PlannerHarness,
  cluster: HarnessCluster,
  resolved: ResolvedConfig,
): PlannerInput => ({
  now: harness.now,
  spec: cluster.spec,
  resolved,
  view: clusterViewOf(harness, cluster),
  requests: approvedRequests(cluster.requests, cluster.plan),
  open: cluster.open,
  waiting: cluster.waiting,
})
