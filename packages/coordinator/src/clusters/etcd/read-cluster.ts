import {
  compareNames,
  DEFAULT_REPORTED_FACTS,
  isK3sRunning,
  isVotingByOwnReport,
  type ReportedFacts,
  STALE_AFTER_MS,
  type Time,
} from '@drover/protocol'
import { parseEtcdQuotaMb } from '@drover/protocol/etcd'
import type { EtcdCluster, EtcdServer } from '../../core/etcd/servers.ts'
import { isDisruptive } from '../../core/planner/actions/action.ts'
import { hasRunStopped } from '../../core/run/run.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { isCloned, isHostOnline, serverHostsOf } from '../../fleet/state/queries.ts'
import { isFullByReport } from '../../fleet/state/etcd-reports.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'

const factsOf = ({ facts }: HostRow): ReportedFacts => facts?.value.facts ?? DEFAULT_REPORTED_FACTS

/** False until a cluster that moves to etcd has left SQLite. */
export const usesEtcd = ({ hosts }: FleetState, { resolved: { etcd, seed } }: ClusterRow): boolean =>
  etcd !== undefined && hosts.get(seed)?.facts?.value.facts.k3s?.datastore !== 'sqlite'

const memberStateOf = ({ k3s, etcd }: ReportedFacts): EtcdServer['state'] => {
  if (etcd === null) {
    if (!isK3sRunning(k3s)) return 'down'
    return k3s?.state === 'starting' ? 'restarting' : 'unhealthy'
  }
  if (etcd.member === 'learner') return 'learner'
  if (!isVotingByOwnReport(etcd)) return 'unhealthy'
  return etcd.healthy ? 'healthy' : 'full'
}

const sizesOf = ({
  etcd,
  etcdFull,
  config,
}: ReportedFacts): Pick<EtcdServer, 'sizeMb' | 'usedMb' | 'quotaMb'> => {
  const { diskMb = null, usedMb = null, quotaMb } = etcd?.space ?? {}
  const running = etcdFull ?? { sizeMb: null, quotaMb: parseEtcdQuotaMb(config?.text ?? '') }
  return { sizeMb: diskMb ?? running.sizeMb, usedMb, quotaMb: quotaMb ?? running.quotaMb }
}

const serverOf = (host: HostRow, isFresh: boolean): EtcdServer => {
  const facts = factsOf(host)
  const { id = null, leader } = facts.etcd ?? {}
  return {
    host: host.name,
    hostId: host.id,
    capability: host.capability,
    id,
    state: isFresh ? memberStateOf(facts) : 'unreachable',
    leader: isFresh && id !== null && leader === id,
    isK3sUp: facts.k3s?.state === 'active' && facts.health?.k3s?.status !== 'failed',
    ...sizesOf(facts),
  }
}

/** A run that was stopped may have left a step running. */
const isChanging = (state: FleetState, { name }: ClusterRow): boolean => {
  if (!mayGoAhead(state, name, 'side-work')) return true
  const run = state.runs.get(name)
  if (run === undefined || !hasRunStopped(run)) return false
  return [...state.orders.values()].some(
    (order) => order.run === run.id && order.endedAt === null && isDisruptive(order.class),
  )
}

/** Collects the servers' etcd reports. A server that is in the spec but has never run etcd is left out. */
export const readEtcdCluster = (state: FleetState, cluster: ClusterRow, now: Time): EtcdCluster => {
  const { roles } = cluster.resolved
  const hosts = serverHostsOf(state, roles)
    .filter((host) => factsOf(host).k3s?.datastore === 'etcd')
    .toSorted((a, b) => compareNames(a.name, b.name))
  const fresh = hosts.filter(
    (host) =>
      isHostOnline(state, host) && !isCloned(host) && now - (host.facts?.seenAt ?? 0) <= STALE_AFTER_MS.host,
  )
  const reports = fresh.map(factsOf)
  return {
    name: cluster.name,
    servers: hosts.map((host) => serverOf(host, fresh.includes(host))),
    listed: Math.max(0, ...reports.map(({ etcd }) => etcd?.members?.length ?? 0)),
    isFull: reports.some(isFullByReport),
    isCorrupt: reports.some(({ etcd }) => etcd?.corrupt !== undefined),
    isChanging: isChanging(state, cluster),
  }
}
