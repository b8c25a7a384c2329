import {
  type HostId,
  type HostView,
  reportsVoting,
  type ResolvedConfig,
  type ReportedFacts,
  isK3sRunning,
} from '@drover/protocol'
import type { HostRow } from '../store/hosts.ts'
import { isCloned, isHostOnline, type FleetState } from './fleet-state.ts'

/**
 * The hash of a cluster's CA. `other` is a server that reports a different one, and `awaited` is a server
 * that will report it while none is known. k3s writes the CA shortly after its API responds, and an unhealthy
 * or unreachable server isn't trusted meanwhile.
 */
export type ClusterCa = {
  readonly hash: string | null
  readonly other: HostId | null
  readonly awaited: HostId | null
}

/**
 * On etcd, a server counts as soon as it is a voter, as it does for the next joiners. Its systemd unit may
 * take a few more seconds to become active.
 */
const isServing = ({ k3s, etcd }: ReportedFacts): boolean => {
  if (k3s?.role !== 'server') return false
  if (k3s.datastore !== 'etcd') return k3s.state === 'active'
  return reportsVoting(etcd) && isK3sRunning(k3s)
}

type CaReport = {
  readonly id: HostId
  readonly ca: string | null
  readonly canReport: boolean
  readonly isServing: boolean
}

/**
 * Returns the CA that a server of this incarnation reports, whether its Drover agent can report one, and
 * whether it is trusted now.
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
  const servers = (Object.keys(roles) as HostId[]).filter((id) => roles[id] === 'server')
  const all = servers.flatMap((id) => caReportOf(state, id, incarnation))
  const serving = all.filter(({ isServing: serves }) => serves)
  const reports = serving.filter(({ ca }) => ca !== null)
  const [first] = reports
  const other = reports.find(({ ca }) => ca !== first?.ca)?.id ?? null
  const candidates = serving.length === 0 ? all : serving
  return {
    hash: other === null ? (first?.ca ?? null) : null,
    other,
    awaited: first === undefined ? (candidates.find(({ canReport: tells }) => tells)?.id ?? null) : null,
  }
}

/** Whether k3s on a host sends its token only to servers with this CA. Empty if that is unknown. */
export const caPinStatusOf = (
  { hash }: Pick<ClusterCa, 'hash'>,
  { facts }: HostRow,
): Pick<HostView['heard'], 'pinned'> => {
  const trust = facts?.value.facts.trust ?? null
  return hash === null || trust === null ? {} : { pinned: trust.pinned === hash }
}

/**
 * Returns the CA hash that an order writes into a host's tokens: the cluster's or, while that is unknown, the
 * one already pinned.
 */
export const caHashForHost = (ca: Pick<ClusterCa, 'hash'>, { facts }: HostRow): string | null =>
  ca.hash ?? facts?.value.facts.trust?.pinned ?? null
