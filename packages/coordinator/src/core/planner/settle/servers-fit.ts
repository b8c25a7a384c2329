import {
  datastoreOf,
  type Finding,
  type HostId,
  quorumOf,
  say,
  serversOf,
  type Settled,
  toleratedBy,
} from '@drover/protocol'
import { dataOf } from '../servers/datastore.ts'
import { finding } from '../findings/finding.ts'
import { hasRun } from './has-run.ts'
import { isKept } from './roles/candidate.ts'
import { type Pair, pairsOf, rttUsOf } from './server-links.ts'
import { measuredTiming } from './settle-etcd.ts'
import type { SettleInput } from './settle-input.ts'

/**
 * Limits for the round trip between servers, by finding level. Every etcd write waits for a majority to
 * respond.
 */
export const RTT_MS = { note: 10, asks: 50, fatal: 100 } as const

const levelOf = (ms: number): Finding['level'] | null => {
  if (ms > RTT_MS.fatal) return 'fatal'
  if (ms > RTT_MS.asks) return 'asks'
  return ms > RTT_MS.note ? 'note' : null
}

/** Existing servers can't be chosen again, so high latency between them is only a note. */
const findFar = (input: SettleInput, pair: Pair): readonly Finding[] => {
  const { view, previous } = input
  const us = rttUsOf(view, pair)
  const level = us === null ? null : levelOf(us / 1000)
  if (us === null || level === null) return []
  const isThere =
    previous !== null && pair.every((id) => previous.roles[id] === 'server' && isKept(view, previous, id))
  const [a, b] = pair.map((id) => view.hosts[id]?.name ?? id)
  const args = { a: a ?? '', b: b ?? '', rtt: (us / 1000).toFixed(1), most: RTT_MS.fatal }
  const why = input.spec.servers.accept?.distance
  if (why !== undefined) return [finding('note', say('finding.rtt.meant', { ...args, why }), pair)]
  return [finding(isThere ? 'note' : level, say('finding.rtt', args), pair)]
}

/**
 * An even number of servers needs one more vote per write than the odd number below it, and tolerates no more
 * failures. The spec must accept it explicitly.
 */
const findEven = (input: SettleInput, servers: number): readonly Finding[] => {
  const count = Math.max(servers, serversOf(input.spec))
  if (count < 2 || count % 2 === 1) return []
  const args = { count, quorum: quorumOf(count), tolerates: toleratedBy(count), less: count - 1 }
  const why = input.spec.servers.accept?.even
  return [
    why === undefined
      ? finding('fatal', say('finding.even', args))
      : finding('note', say('finding.even.meant', { ...args, why })),
  ]
}

/** A cluster can migrate from SQLite to etcd, but never back. */
const findOtherDatastore = (input: SettleInput): readonly Finding[] => {
  const { previous, spec } = input
  if (previous === null || !hasRun(input, previous)) return []
  const data = dataOf(input.view, previous.seed)
  const [was, wanted] = [data ?? (previous.etcd === undefined ? 'sqlite' : 'etcd'), datastoreOf(spec)]
  if (was === wanted) return []
  if (wanted === 'sqlite') return [finding('fatal', say('finding.to-sqlite', { cluster: spec.cluster }))]
  const args = { cluster: spec.cluster, host: input.view.hosts[previous.seed]?.name ?? previous.seed }
  return [
    data === undefined
      ? finding('fatal', say('finding.to-etcd-unknown', args), [previous.seed])
      : finding('note', say('finding.to-etcd', args), [previous.seed]),
  ]
}

/**
 * Reports an etcd timing that was chosen for faster links or disks than the servers now have. If a server is
 * joining, the operator must confirm.
 */
const findTiming = (input: SettleInput, settled: Settled, servers: readonly HostId[]): readonly Finding[] => {
  const { timing } = measuredTiming(input, servers)
  const { etcd } = settled
  if (etcd === undefined || timing.electionMs <= etcd.electionMs || timing === etcd) return []
  const isJoining = servers.some((id) => input.previous?.roles[id] !== 'server')
  return [
    finding(
      isJoining ? 'asks' : 'note',
      say('finding.etcd-timing', { has: etcd.electionMs, want: timing.electionMs }),
      servers,
    ),
  ]
}

/**
 * Notes, when a second server is first added, that kubeconfigs point to one server's address and fail while
 * it is down.
 */
const findEndpoint = (
  { previous, spec, view }: SettleInput,
  { apiEndpoint, seed }: Settled,
  servers: readonly HostId[],
): readonly Finding[] => {
  const had = Object.values(previous?.roles ?? {}).filter((role) => role === 'server').length
  const isShared = spec.apiEndpoint !== undefined || spec.vip !== undefined
  if (servers.length < 2 || had > 1 || isShared || apiEndpoint === '') return []
  return [
    finding(
      'note',
      say('finding.endpoint', { host: view.hosts[seed]?.name ?? seed, endpoint: apiEndpoint }),
      [seed],
    ),
  ]
}

/** Checks the servers as a group: their number, the latency between them, and a change of datastore. */
export const findServersFit = (input: SettleInput, settled: Settled): readonly Finding[] => {
  const servers = (Object.keys(settled.roles) as HostId[]).filter(
    (id) => settled.roles[id] === 'server' && settled.leaving?.includes(id) !== true,
  )
  return [
    ...findEven(input, servers.length),
    ...findOtherDatastore(input),
    ...pairsOf(servers).flatMap((pair) => findFar(input, pair)),
    ...findTiming(input, settled, servers),
    ...findEndpoint(input, settled, servers),
  ]
}
