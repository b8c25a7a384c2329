import {
  type HostId,
  type HostView,
  isVotingByOwnReport,
  type ResolvedConfig,
  type ReportedFacts,
  isK3sRunning,
} from '@drover/protocol'
import type { HostRow } from '../../store/hosts.ts'
import type { FleetState } from './fleet-state.ts'
import { isCloned, isHostOnline, serverIdsIn } from './queries.ts'

/**
 * The hash of a cluster's CA. It is null until k3s has written the CA and a healthy, connected server has
 * reported it. `awaited` is a server that has yet to report it, and `other` is one that reports a conflicting
 * CA.
 */
export type ClusterCa = {
  readonly hash: string | null
  readonly other: HostId | null
  readonly awaited: HostId | null
}

/**
 * Whether a server is up, so that the CA it reports can be trusted. On etcd, being a voter is enough, as it
 * is for the next server to join: the systemd unit may take a few more seconds to become active.
 */
const isServing = ({ k3s, etcd }: ReportedFacts): boolean => {
  if (k3s?.role !== 'server') return false
  if (k3s.datastore !== 'etcd') return k3s.state === 'active'
  return isVotingByOwnReport(etcd) && isK3sRunning(k3s)
}

type CaReport = {
  readonly id: HostId
  readonly ca: string | null
  readonly canReport: boolean
  readonly isServing: boolean
}

/**
 * Returns a server's report of the cluster CA. Empty if the server's restore counter (incarnation) differs
 * from the cluster's.
 */
const caReportOf = (state: FleetState, id: HostId, incarnation: number): readonly CaReport[] => {
  const host = state.hosts.get(id)
  if (host === undefined || host.facts === null) return []
  const { facts } = host.facts.value
  const { trust, k3s } = facts
  if (k3s?.role !== 'server' || k3s.incarnation !== incarnation) return []
  const serves = isHostOnline(state, host) && !isCloned(host) && isServing(facts)
  return [{ id, ca: trust?.ca ?? null, canReport: trust !== null, isServing: serves }]
}

/**
 * Determines a cluster's CA from its servers' reports. Only connected voters count, because the CA decides
 * whom joining hosts send their token to. If two servers disagree, the CA is unknown.
 */
export const clusterCaOf = (
  state: FleetState,
  { roles, incarnation }: Pick<ResolvedConfig, 'roles' | 'incarnation'>,
): ClusterCa => {
  const all = serverIdsIn(roles).flatMap((id) => caReportOf(state, id, incarnation))
  const serving = all.filter(({ isServing }) => isServing)
  const reports = serving.filter(({ ca }) => ca !== null)
  const [first] = reports
  const other = reports.find(({ ca }) => ca !== first?.ca)?.id ?? null
  const candidates = serving.length === 0 ? all : serving
  return {
    hash: other === null ? (first?.ca ?? null) : null,
    other,
    awaited: first === undefined ? (candidates.find(({ canReport }) => canReport)?.id ?? null) : null,
  }
}

/**
 * Returns `{ pinned }`: whether a host's k3s token contains this CA hash, so that k3s sends it only to
 * servers with that CA. Returns `{}` if that is unknown.
 */
export const hostCaPinStatus = (
  { hash }: Pick<ClusterCa, 'hash'>,
  { facts }: HostRow,
): Pick<HostView['external'], 'pinned'> => {
  const trust = facts?.value.facts.trust ?? null
  return hash === null || trust === null ? {} : { pinned: trust.pinned === hash }
}

/**
 * Returns the CA hash to write into a host's k3s tokens: the cluster's or, while that is unknown, the one
 * that they already contain.
 */
export const caHashForHost = (ca: Pick<ClusterCa, 'hash'>, { facts }: HostRow): string | null =>
  ca.hash ?? facts?.value.facts.trust?.pinned ?? null
