import { createMessage, datastoreOf, type Finding, type HostId, type ResolvedConfig } from '@drover/protocol'
import { reportedDatastoreOf } from '../cluster-state/datastore.ts'
import { finding } from '../finding.ts'
import { hasClusterEverStarted } from '../cluster-state/servers.ts'
import { keepsRoleAndAddress } from '../cluster-state/role-candidate.ts'
import { rttUsOf, type ServerPair, serverPairsOf } from './server-latency.ts'
import { measuredEtcdTiming } from './etcd-timing.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { hostNameOf } from '../cluster-state/names.ts'
import { serverIdsOf } from '../cluster-state/members.ts'

/**
 * Limits for the round trip between servers, by finding level. Every etcd write waits for a majority to
 * respond.
 */
export const SERVER_RTT_LIMITS_MS = { note: 10, asks: 50, fatal: 100 } as const

const levelOf = (ms: number): Finding['level'] | null => {
  if (ms > SERVER_RTT_LIMITS_MS.fatal) return 'fatal'
  if (ms > SERVER_RTT_LIMITS_MS.asks) return 'asks'
  return ms > SERVER_RTT_LIMITS_MS.note ? 'note' : null
}

/**
 * Reports high latency between two servers. If both are already servers, it is only a note, because they
 * can't be swapped for other hosts by this plan.
 */
const checkLatency = (input: ResolveInput, pair: ServerPair): readonly Finding[] => {
  const { view, previous } = input
  const us = rttUsOf(view, pair)
  const level = us === null ? null : levelOf(us / 1000)
  if (us === null || level === null) return []
  const areExisting =
    previous !== null &&
    pair.every((id) => previous.roles[id] === 'server' && keepsRoleAndAddress(view, previous, id))
  const [a, b] = pair.map((id) => view.hosts[id]?.name ?? id)
  const args = { a: a ?? '', b: b ?? '', rtt: (us / 1000).toFixed(1), most: SERVER_RTT_LIMITS_MS.fatal }
  const why = input.spec.servers.accept?.distance
  if (why !== undefined) return [finding('note', createMessage('finding.rtt.meant', { ...args, why }), pair)]
  return [finding(areExisting ? 'note' : level, createMessage('finding.rtt', args), pair)]
}

/** A cluster can migrate from SQLite to etcd, but never back. */
const checkDatastoreChange = (input: ResolveInput): readonly Finding[] => {
  const { previous, spec } = input
  if (previous === null || !hasClusterEverStarted(input, previous)) return []
  const data = reportedDatastoreOf(input.view, previous.seed)
  const was = data ?? (previous.etcd === undefined ? 'sqlite' : 'etcd')
  const wanted = datastoreOf(spec)
  if (was === wanted) return []
  if (wanted === 'sqlite')
    return [finding('fatal', createMessage('finding.to-sqlite', { cluster: spec.cluster }))]
  const args = { cluster: spec.cluster, host: hostNameOf(input, previous.seed) }
  return [
    data === undefined
      ? finding('fatal', createMessage('finding.to-etcd-unknown', args), [previous.seed])
      : finding('note', createMessage('finding.to-etcd', args), [previous.seed]),
  ]
}

/**
 * Reports an etcd timing that was chosen for faster links or disks than the servers now have. If a server is
 * joining, the operator must confirm.
 */
const checkEtcdTiming = (
  input: ResolveInput,
  resolved: ResolvedConfig,
  servers: readonly HostId[],
): readonly Finding[] => {
  const { timing } = measuredEtcdTiming(input, servers)
  const { etcd } = resolved
  if (etcd === undefined || timing.electionMs <= etcd.electionMs || timing === etcd) return []
  const isJoining = servers.some((id) => input.previous?.roles[id] !== 'server')
  return [
    finding(
      isJoining ? 'asks' : 'note',
      createMessage('finding.etcd-timing', { has: etcd.electionMs, want: timing.electionMs }),
      servers,
    ),
  ]
}

/**
 * When a cluster first gets a second server, adds a note that plain kubeconfigs point to one server's address
 * and fail while that server is down.
 */
const checkSingleEndpoint = (
  { previous, spec, view }: ResolveInput,
  { apiEndpoint, seed }: ResolvedConfig,
  servers: readonly HostId[],
): readonly Finding[] => {
  const had = Object.values(previous?.roles ?? {}).filter((role) => role === 'server').length
  const isShared = spec.apiEndpoint !== undefined || spec.vip !== undefined
  if (servers.length < 2 || had > 1 || isShared || apiEndpoint === '') return []
  return [
    finding(
      'note',
      createMessage('finding.endpoint', {
        cluster: spec.cluster,
        host: view.hosts[seed]?.name ?? seed,
        endpoint: apiEndpoint,
      }),
      [seed],
    ),
  ]
}

/** Checks the servers as a group: the latency between them, and a change of datastore. */
export const checkServerSet = (input: ResolveInput, resolved: ResolvedConfig): readonly Finding[] => {
  const servers = serverIdsOf(resolved.roles)
  return [
    ...checkDatastoreChange(input),
    ...serverPairsOf(servers).flatMap((pair) => checkLatency(input, pair)),
    ...checkEtcdTiming(input, resolved, servers),
    ...checkSingleEndpoint(input, resolved, servers),
  ]
}
