import { type EtcdFact, isVotingByOwnReport, STALE_AFTER_MS, type ReportedFacts } from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { FleetState } from './fleet-state.ts'
import { isHostOnline, serverIdsIn } from './queries.ts'

/** A server's report on its etcd member. */
export type EtcdReport = {
  readonly host: HostRow
  readonly etcd: EtcdFact
  readonly peers: ReportedFacts['peers']
  readonly seenAt: number
  readonly isFresh: boolean
}

/** Returns the etcd reports of a cluster's servers, newest first. */
export const etcdReportsOf = (
  state: FleetState,
  { resolved }: ClusterRow,
  now: number,
): readonly EtcdReport[] =>
  serverIdsIn(resolved.roles)
    .flatMap((id) => {
      const host = state.hosts.get(id)
      const etcd = host?.facts?.value.facts.etcd ?? null
      if (host === undefined || host.facts === null || etcd === null) return []
      const { seenAt, value } = host.facts
      const isFresh = isHostOnline(state, host) && now - seenAt <= STALE_AFTER_MS.host
      return [{ host, etcd, peers: value.facts.peers, seenAt, isFresh }]
    })
    .toSorted((a, b) => b.seenAt - a.seenAt)

/** Whether a fresh report says that the server's etcd member is a voter. */
export const isCurrentVoter = ({ etcd, isFresh }: EtcdReport): boolean => isFresh && isVotingByOwnReport(etcd)

/**
 * Returns true if a voting member can reach this etcd member, otherwise null. An unreachable Drover agent
 * doesn't mean that etcd is down.
 */
export const isReachableByEtcdPeers = (reports: readonly EtcdReport[], id: string): true | null =>
  reports.some((one) => isCurrentVoter(one) && one.peers?.includes(id) === true) || null

/**
 * Whether a server reports that etcd is full. If the alarm belongs to a member that no longer exists, the
 * error with which k3s exits may be the only sign.
 */
export const isFullByReport = ({ etcd, etcdFull, health }: ReportedFacts): boolean =>
  etcd === null
    ? etcdFull !== null || (health?.k3s?.evidence ?? '').includes('database space exceeded')
    : etcd.space?.full === true || etcdFull !== null
